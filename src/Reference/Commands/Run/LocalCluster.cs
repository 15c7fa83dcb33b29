using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Reference.Hosting;
using Reference.Live;

namespace Reference.Commands;

public enum ServerKind
{
    Ensemble,
    Broker,
}

/// <summary>Three ensemble servers and three brokers on this machine, each in its own process. One folder contains
/// their configuration, data and logs.</summary>
/// <remarks>The standard input of each server is a pipe from the parent process. When the parent ends for any reason,
/// the pipes close, and the servers stop.</remarks>
public sealed partial class LocalCluster : IAsyncDisposable
{
    /// <summary>The number of ensemble servers, and also the number of brokers.</summary>
    public const int Size = 3;

    /// <summary>The difference between a server's admin port and its port for clients.</summary>
    public const int AdminPortOffset = 50;

    private readonly List<ClusterProcess> _processes = [];

    private LocalCluster(string folder, int brokerPort, int ensemblePort, bool trace, bool checkInvariants)
    {
        Folder = folder;
        for (var id = 1; id <= Size; id++)
            _processes.Add(new(ServerKind.Ensemble, id, ensemblePort + id - 1,
                Path.Combine(folder, $"ensemble-{id}"), trace, checkInvariants));
        for (var id = 1; id <= Size; id++)
            _processes.Add(new(ServerKind.Broker, id, brokerPort + id - 1,
                Path.Combine(folder, $"broker-{id}"), trace, checkInvariants));
        foreach (var process in _processes) WriteConfiguration(process, ensemblePort);
    }

    /// <summary>The folder with the configuration, data and logs of all processes.</summary>
    public string Folder { get; }

    /// <summary>The cluster's processes: first the three ensemble servers, and then the three brokers.</summary>
    public IReadOnlyList<ClusterProcess> Processes => _processes;

    public IEnumerable<ClusterProcess> Ensemble => _processes.Where(p => p.Kind == ServerKind.Ensemble);

    public IEnumerable<ClusterProcess> Brokers => _processes.Where(p => p.Kind == ServerKind.Broker);

    /// <summary>The addresses of the brokers, such as <c>host:port,host:port</c>.</summary>
    public string Bootstrap => string.Join(',', Brokers.Select(b => b.Address));

    /// <summary>The addresses where ZooKeeper clients connect, such as <c>host:port,host:port</c>.</summary>
    public string EnsembleAddresses => string.Join(',', Ensemble.Select(s => s.Address));

    /// <summary>Creates the cluster's folder, with a configuration file for each ensemble server and each broker.
    /// Doesn't start any process.</summary>
    /// <exception cref="UserError">The folder can't be written.</exception>
    public static LocalCluster Prepare(string folder, int brokerPort, int ensemblePort, bool trace = false,
        bool checkInvariants = false)
    {
        folder = Path.GetFullPath(folder);
        try
        {
            Directory.CreateDirectory(folder);
            return new(folder, brokerPort, ensemblePort, trace, checkInvariants);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserError($"{folder}: can't be written ({e.Message}): give another folder with --dir");
        }
    }

    /// <summary>Creates the folder and the configuration files for a cluster that uses any free ports.</summary>
    public static LocalCluster OnFreePorts(string folder, bool trace = false, bool checkInvariants = false)
    {
        var first = FreePorts(2 * Size + 103);
        return Prepare(folder, first, first + Size, trace, checkInvariants);
    }

    /// <summary>Finds several free ports with consecutive numbers, and returns the first port. Later calls return other
    /// ports.</summary>
    public static int FreePorts(int count)
    {
        lock (ReservedPorts)
        {
            for (var attempt = 0; attempt < 500; attempt++)
            {
                // The system uses higher ports for outgoing connections.
                var first = Random.Shared.Next(20_000, 32_000 - count);
                if (Enumerable.Range(first, count).Any(ReservedPorts.Contains) || !AreFree(first, count)) continue;
                ReservedPorts.UnionWith(Enumerable.Range(first, count));
                return first;
            }
        }
        throw new UserError($"there are no {count} consecutive free ports from 20000 to 32000: stop processes that use "
            + "them, or choose other ports with --ports and --ensemble-ports");
    }

    private static readonly SortedSet<int> ReservedPorts = [];

    private static bool AreFree(int first, int count)
    {
        var listeners = new List<TcpListener>();
        try
        {
            for (var i = 0; i < count; i++)
            {
                var listener = new TcpListener(IPAddress.Loopback, first + i);
                listener.Start();
                listeners.Add(listener);
            }
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
        finally
        {
            foreach (var listener in listeners) listener.Stop();
        }
    }

    /// <summary>Configures each broker with a number of log folders.</summary>
    internal void SpreadLogs(int folders)
    {
        foreach (var broker in Brokers)
        {
            var first = broker.DataFolders[0];
            broker.DataFolders = [first, .. Enumerable.Range(2, folders - 1).Select(number => $"{first}-{number}")];
            WriteConfiguration(broker, Ensemble.First().Port);
        }
    }

    /// <summary>Starts the three ensemble servers and the three brokers. The brokers wait until the ensemble is
    /// ready.</summary>
    /// <exception cref="UserError">A port is in use. In this case no process was started.</exception>
    public void Start()
    {
        foreach (var process in _processes)
            foreach (var port in (int[])[process.Port, process.AdminPort]) RefuseTakenPort(process, port);
        foreach (var process in _processes) process.Start();
    }

    /// <summary>Stops the brokers, which first hand over their leadership. Then stops the ensemble servers.</summary>
    public async Task StopAsync()
    {
        await Task.WhenAll(Brokers.Select(b => b.StopAsync()).ToArray());
        await Task.WhenAll(Ensemble.Select(s => s.StopAsync()).ToArray());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var process in _processes) process.Dispose();
    }

    private static void RefuseTakenPort(ClusterProcess process, int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen(1);
        }
        catch (SocketException)
        {
            var option = process.Kind == ServerKind.Broker ? "--ports" : "--ensemble-ports";
            throw new UserError($"port {port}, which {process.Name} needs, is in use by another process: stop "
                + $"that process, or choose other ports with {option}");
        }
    }

    private void WriteConfiguration(ClusterProcess process, int ensemblePort)
    {
        Directory.CreateDirectory(process.Folder);
        var text = new StringBuilder();
        var data = process.DataFolders[0];
        Directory.CreateDirectory(data);
        if (process.Kind == ServerKind.Ensemble)
        {
            text.AppendLine("tickTime=150").AppendLine("initLimit=67").AppendLine("syncLimit=7")
                .AppendLine("maxClientCnxns=0");
            text.AppendLine("maxSessionTimeout=40000");
            var port = Secrets is null ? "clientPort" : "secureClientPort";
            text.AppendLine(CultureInfo.InvariantCulture, $"dataDir={data}")
                .AppendLine(CultureInfo.InvariantCulture, $"{port}={process.Port}");
            text.AppendLine(CultureInfo.InvariantCulture, $"{port}Address=127.0.0.1")
                .AppendLine("4lw.commands.whitelist=*");
            foreach (var line in Secrets?.EnsembleLines ?? []) text.AppendLine(line);
            for (var id = 1; id <= Size; id++)
                text.AppendLine(CultureInfo.InvariantCulture, $"server.{id}=127.0.0.1:{ensemblePort + 100 + id - 1}");
            File.WriteAllText(Path.Combine(data, "myid"), process.Id.ToString(CultureInfo.InvariantCulture) + "\n");
        }
        else
        {
            var protocol = Secrets is null ? "PLAINTEXT" : "SASL_SSL";
            text.AppendLine(CultureInfo.InvariantCulture, $"broker.id={process.Id}")
                .AppendLine(CultureInfo.InvariantCulture, $"listeners={protocol}://127.0.0.1:{process.Port}");
            text.AppendLine(CultureInfo.InvariantCulture, $"log.dirs={string.Join(',', process.DataFolders)}")
                .AppendLine(CultureInfo.InvariantCulture, $"zookeeper.connect={EnsembleAddresses}");
            // The connection timeout is long, because nothing restarts a broker that gives up on the ensemble.
            text.AppendLine("zookeeper.connection.timeout.ms=600000")
                .AppendLine(CultureInfo.InvariantCulture, $"zookeeper.session.timeout.ms={BrokerSessionMs}")
                .AppendLine("default.replication.factor=3").AppendLine("min.insync.replicas=2");
            text.AppendLine("group.initial.rebalance.delay.ms=0");
            if (Secrets is not null) text.AppendLine("security.inter.broker.protocol=SASL_SSL");
            foreach (var line in Secrets?.BrokerLines ?? []) text.AppendLine(line);
        }
        text.AppendLine(CultureInfo.InvariantCulture, $"admin.serverPort={process.AdminPort}");
        File.WriteAllText(process.Configuration, text.ToString());
    }
}

/// <summary>One process of a local cluster. The process is an ensemble server or a broker.</summary>
public sealed class ClusterProcess(ServerKind kind, int id, int port, string folder, bool trace, bool checkInvariants)
    : ILocalServer, IDisposable
{
    private Process? _process;
    private int _startCount;

    /// <summary>The path of this program's executable file, or of its assembly if it is installed as a .NET
    /// tool.</summary>
    public static string OwnProgram { get; } = ProgramFile.Own();

    /// <summary>The path of the executable file that <see cref="Start"/> runs.</summary>
    public string Program { get; set; } = OwnProgram;

    public ServerKind Kind { get; } = kind;

    /// <summary>The id of the ensemble server or of the broker, from 1 to 3.</summary>
    public int Id { get; } = id;

    /// <summary>The port where clients connect.</summary>
    public int Port { get; } = port;

    /// <summary>The HTTP port for health checks and metrics.</summary>
    public int AdminPort => Port + LocalCluster.AdminPortOffset;

    public string AdminUrl => $"http://127.0.0.1:{AdminPort}";

    /// <summary>The folder with the configuration, data, log and traces of this process.</summary>
    public string Folder { get; } = folder;

    /// <summary>An ensemble server's <c>dataDir</c>, or a broker's <c>log.dirs</c>.</summary>
    internal IReadOnlyList<string> DataFolders { get; set; } = [Path.Combine(folder, "data")];

    /// <summary>The name of the process and of its folder, such as <c>broker-1</c>.</summary>
    public string Name => $"{(Kind == ServerKind.Ensemble ? "ensemble" : "broker")}-{Id}";

    /// <summary>The address where clients connect.</summary>
    public string Address => $"127.0.0.1:{Port}";

    /// <summary>The path of the configuration file.</summary>
    public string Configuration => Path.Combine(Folder, Kind == ServerKind.Ensemble ? "zoo.cfg" : "server.properties");

    /// <summary>The path of the file to which the process logs.</summary>
    public string LogFile => Path.Combine(Folder, "server.log");

    /// <summary>The paths of the trace files, with the oldest file first. Each start of the process creates a new
    /// file.</summary>
    public IEnumerable<string> Traces => Enumerable.Range(1, _startCount).Select(TraceFile).Where(File.Exists);

    /// <summary>The process id, or 0 if the process was never started.</summary>
    public int Pid { get; private set; }

    /// <summary>Whether the process is running.</summary>
    public bool IsRunning => _process is { HasExited: false };

    /// <summary>Completes with the exit code when the process ends.</summary>
    public Task<int> Ended { get; private set; } = Task.FromResult(0);

    /// <summary>The command-line arguments with which a user can start this server manually.</summary>
    public string CommandLine => $"{(Kind == ServerKind.Ensemble ? "ensemble" : "broker")} --config {Configuration}";

    /// <summary>Starts the process. Its output goes to <see cref="LogFile"/>.</summary>
    public void Start()
    {
        _startCount++;
        var start = ProgramFile.StartInfo(Program);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.ArgumentList.Add(Kind == ServerKind.Ensemble ? "ensemble" : "broker");
        start.ArgumentList.Add("--config");
        start.ArgumentList.Add(Configuration);
        start.ArgumentList.Add("--until-stdin-ends");
        if (trace)
        {
            start.ArgumentList.Add("--trace");
            start.ArgumentList.Add(TraceFile(_startCount));
        }
        if (checkInvariants) start.ArgumentList.Add("--check-invariants");

        var logStream = new FileStream(LogFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
        var log = new StreamWriter(logStream) { AutoFlush = true };
        var process = new Process { StartInfo = start };
        process.OutputDataReceived += Write;
        process.ErrorDataReceived += Write;
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _process = process;
        Pid = process.Id;
        File.WriteAllText(Path.Combine(Folder, "pid"), Pid.ToString(CultureInfo.InvariantCulture) + "\n");
        Ended = Watch();

        void Write(object sender, DataReceivedEventArgs line)
        {
            if (line.Data is null) return;
            try
            {
                lock (log) log.WriteLine(line.Data);
            }
            catch (IOException)
            {
                // The disk is full: the line is lost, but the other processes go on.
            }
        }

        async Task<int> Watch()
        {
            await process.WaitForExitAsync();
            lock (log) log.Dispose();
            return process.ExitCode;
        }
    }

    /// <summary>Kills the process, as <c>kill -9</c> does.</summary>
    public void Kill() => _process?.Kill();

    /// <summary>Pauses the process with SIGSTOP. The process keeps its connections and its memory.</summary>
    public void Pause()
    {
        if (IsRunning) Posix.Pause(Pid, paused: true);
    }

    /// <summary>Resumes the process with SIGCONT. Does nothing if the process isn't paused.</summary>
    public void Resume()
    {
        if (IsRunning) Posix.Pause(Pid, paused: false);
    }

    /// <summary>Closes the standard input of the process, which then stops. If the process still runs after 20 seconds,
    /// it is killed.</summary>
    public async Task StopAsync()
    {
        if (_process is not { HasExited: false } process) return;
        try
        {
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The process has just ended by itself.
        }
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        try
        {
            await process.WaitForExitAsync(timeout.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
        }
        await Ended;
    }

    /// <summary>Returns the last lines that the process has logged.</summary>
    public IReadOnlyList<string> LastLines(int count) => File.Exists(LogFile) ? [.. ReadShared().TakeLast(count)] : [];

    /// <inheritdoc/>
    public void Dispose() => _process?.Dispose();

    private IEnumerable<string> ReadShared()
    {
        using var reader =
            new StreamReader(new FileStream(LogFile, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        while (reader.ReadLine() is { } line) yield return line;
    }

    private string TraceFile(int number) => Path.Combine(Folder, $"trace.{number}");
}
