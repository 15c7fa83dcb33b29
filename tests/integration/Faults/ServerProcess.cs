using System.Diagnostics;
using System.Globalization;
using System.Text;
using Reference.Commands;
using Reference.Integration.Hosting;
using Reference.Tests;

namespace Reference.Integration.Faults;

/// <summary>An ensemble server or a broker that a test starts as a separate process.</summary>
internal sealed class ServerProcess : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly Process _process;
    private readonly StringBuilder _output = new(), _errors = new();

    private ServerProcess(ProcessStartInfo start)
    {
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => AppendLine(_output, line.Data);
        _process.ErrorDataReceived += (_, line) => AppendLine(_errors, line.Data);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        Supervision.ShowOnFailure($"{start.ArgumentList[0]} (pid {Pid})", () => (Output + Errors).Split('\n'));
    }

    public int Pid => _process.Id;

    /// <summary>The most memory that the process has ever used, in bytes.</summary>
    public long PeakMemory
    {
        get
        {
            const string name = "VmHWM:", unit = " kB";
            var lines = File.ReadLines($"/proc/{Pid}/status");
            var line = lines.First(line => line.StartsWith(name, StringComparison.Ordinal));
            return long.Parse(line[name.Length..^unit.Length], CultureInfo.InvariantCulture) * 1024;
        }
    }

    /// <summary>The text that the process has written to standard error.</summary>
    public string Errors => Text(_errors);

    /// <summary>The text that the process has written to standard output.</summary>
    public string Output => Text(_output);

    /// <summary>Starts this repository's program with the given command. The given lines become the program's
    /// configuration file.</summary>
    public static ServerProcess Start(string command, TemporaryFolder folder, params IEnumerable<string> lines) =>
        Start([command], folder, lines);

    public static ServerProcess Start(string[] arguments, TemporaryFolder folder, IEnumerable<string> lines,
        Dictionary<string, string>? environment = null)
    {
        var config = folder.At($"{Guid.NewGuid():N}.cfg");
        File.WriteAllLines(config, lines);
        // The variables are for the runtime that compiles as it goes.
        var program = environment is null ? ClusterProcess.DefaultProgram : ClusterProcess.OwnProgram;
        var start = new ProcessStartInfo(program, [.. arguments, "--config", config, "--until-stdin-ends"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment ?? []) start.Environment[name] = value;
        return new(start);
    }

    /// <summary>Returns the configuration of an ensemble that has only one server.</summary>
    public static string[] EnsembleConfig(string data, int port) =>
    [
        "tickTime=200",
        TestSettings.Escaped($"dataDir={data}"),
        string.Create(CultureInfo.InvariantCulture, $"clientPort={port}"),
        "clientPortAddress=127.0.0.1",
        "4lw.commands.whitelist=*",
    ];

    public static string[] BrokerConfig(int id, string data, int port, string zooKeeper) =>
    [
        string.Create(CultureInfo.InvariantCulture, $"broker.id={id}"),
        string.Create(CultureInfo.InvariantCulture, $"listeners=PLAINTEXT://127.0.0.1:{port}"),
        TestSettings.Escaped($"log.dirs={data}"),
        $"zookeeper.connect={zooKeeper}",
    ];

    /// <summary>Waits until the broker on the given port names a controller in its metadata.</summary>
    public async Task WaitForBrokerAsync(int port)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (await ClusterProbe.Metadata($"127.0.0.1:{port}", [], timeout.Token)
            is not { ControllerId: >= 0, Brokers.Length: > 0 })
        {
            Assert.False(_process.HasExited, Errors + Output);
            await Task.Delay(20, timeout.Token);
        }
    }

    /// <summary>Waits until the process has logged the given text.</summary>
    public async Task WaitForOutputAsync(string text)
    {
        using var timeout = new CancellationTokenSource(Limit);
        while (!Output.Contains(text, StringComparison.Ordinal))
        {
            Assert.False(_process.HasExited, Errors + Output);
            await Task.Delay(20, timeout.Token);
        }
    }

    /// <summary>Waits until the process has ended by itself, and returns its exit code.</summary>
    public async Task<int> WaitForExitAsync()
    {
        using var timeout = new CancellationTokenSource(Limit);
        await _process.WaitForExitAsync(timeout.Token);
        return _process.ExitCode;
    }

    /// <summary>Kills the process, as <c>kill -9</c> does.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited) await KillAsync();
        _process.Dispose();
    }

    private static void AppendLine(StringBuilder to, string? line)
    {
        if (line is null) return;
        lock (to) to.Append(line).Append('\n');
    }

    private static string Text(StringBuilder from)
    {
        lock (from) return from.ToString();
    }
}
