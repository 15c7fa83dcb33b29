using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using CliWrap;

namespace Reference.Integration.Operating;

/// <summary>Runs a program while a test goes on. Disposing this object kills the program and its children.</summary>
internal sealed class Background : IAsyncDisposable
{
    private readonly CancellationTokenSource _kill = new();
    private readonly ConcurrentQueue<string> _lines = [];
    private readonly Task _running;

    public Background(string program, params string[] arguments) => _running = Cli.Wrap(program)
        .WithArguments(arguments).WithStandardOutputPipe(PipeTarget.ToDelegate(_lines.Enqueue))
        .ExecuteAsync(_kill.Token).Task;

    /// <summary>Waits until the program has printed a line that matches a regular expression.</summary>
    public Task UntilItPrints(string pattern) =>
        Operator.Until(() => Task.FromResult(_lines.Any(line => Regex.IsMatch(line, pattern))));

    public async ValueTask DisposeAsync()
    {
        await _kill.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _kill.Dispose();
    }
}
