using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using CliWrap;
using Reference.Tests;

namespace Reference.Integration.Operating;

/// <summary>Runs a program while a test goes on. Disposing this object kills the program and its children.</summary>
/// <remarks>This class also reads the program's standard error, because Prometheus exits during startup if nothing
/// reads that stream.</remarks>
internal sealed class BackgroundProcess : IAsyncDisposable
{
    private readonly CancellationTokenSource _kill = new();
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Task _running;

    public BackgroundProcess(string program, params string[] arguments)
    {
        Supervision.ShowOnFailure(Path.GetFileName(program), () => _lines);
        _running = Cli.Wrap(program).WithArguments(arguments)
            .WithStandardOutputPipe(PipeTarget.ToDelegate(_lines.Enqueue))
            .WithStandardErrorPipe(PipeTarget.ToDelegate(_lines.Enqueue))
            .ExecuteAsync(_kill.Token).Task;
    }

    public string Output => string.Join('\n', _lines);

    /// <summary>Waits until the program has printed a text that matches a regular expression, and returns this text.
    /// The test fails if the program ends first.</summary>
    public async Task<string> UntilItPrints(string pattern)
    {
        await Operator.Until(() => Task.FromResult(_running.IsCompleted || Printed() is not null));
        return Printed()?.Value ?? throw new InvalidOperationException(
            $"the program has ended:\n{string.Join('\n', _lines)}", _running.Exception);

        Match? Printed() => _lines.Select(line => Regex.Match(line, pattern)).FirstOrDefault(match => match.Success);
    }

    public async ValueTask DisposeAsync()
    {
        await _kill.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _kill.Dispose();
    }
}
