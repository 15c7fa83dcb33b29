using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Reference.Ensemble.Broadcasting;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;

namespace Reference.Ensemble.StateMachines;

/// <summary>One of several servers that replicate an <see cref="IStateMachine"/> with ZAB. It elects a leader with the
/// others, keeps a log and snapshots on disk, and catches up after a restart. Any thread may use it.</summary>
/// <remarks>The servers work while a majority of them is connected. Only their very first election needs all of them,
/// because a server with an empty folder can't tell whether it is new or has lost its data.</remarks>
public sealed class ZabServer : IAsyncDisposable
{
    private const int MaxCommandBytes = 1 << 20;

    private readonly Stack<IDisposable> _held = [];
    private readonly MachineService _service;
    private readonly BroadcastHost _host;
    private readonly ILogger _logger;
    private readonly TimeSpan _timeout;

    private ZabServer(IStateMachine machine, ZabServerOptions options, EnsembleSettings settings)
    {
        var (loggers, clock) = (options.Loggers ?? NullLoggerFactory.Instance, SystemClock.Instance);
        (_logger, _timeout) = (loggers.CreateLogger("zab"), options.RequestTimeout);
        try
        {
            var storageLog = loggers.CreateLogger("storage");
            var folders = Hold(new ServerFolders(settings, Hold(new FileDisk(settings.DataDir)), storageLog));
            var recovered = Recovery.WithWholeSnapshot(folders.Disk, folders.Recover(storageLog));
            Hold(recovered.Log);
            _service = new(machine, settings, recovered, clock, _logger);
            _host = new(_service.Loop, settings, folders.Disk, recovered, TcpNetwork.Instance, clock, loggers);
        }
        catch
        {
            Release();
            throw;
        }
        _held.Pop();        // The host has taken over the log.
        Hold(_host);
        Completion = Task.Run(RunAsync);
    }

    /// <summary>The id of the leader, or null while this server has none. It may be out of date, so it is no
    /// lock.</summary>
    public int? Leader => Completion.IsCompleted ? null : _service.Leader;

    /// <summary>Ends when the server has stopped and released its folder and port. It fails with the error that stopped
    /// the server: one of the disk, or an <see cref="InvalidOperationException"/> around the state machine's.</summary>
    public Task Completion { get; }

    /// <summary>Restores the state machine from the last snapshot in the folder, and starts the server. The commands
    /// after that snapshot are applied once there is a leader.</summary>
    /// <param name="machine">A state machine in its initial state. Use it only through this server afterwards.</param>
    /// <param name="options">The server's id, its peers and its folder.</param>
    /// <exception cref="ArgumentException">An option is wrong.</exception>
    /// <exception cref="UserError">The folder or the port is in use, or the folder is another server's.</exception>
    /// <exception cref="CorruptFileException">A file in the folder is damaged.</exception>
    /// <exception cref="InvalidOperationException"><see cref="IStateMachine.Restore"/> has thrown.</exception>
    public static ZabServer Start(IStateMachine machine, ZabServerOptions options)
    {
        ArgumentNullException.ThrowIfNull(machine);
        ArgumentNullException.ThrowIfNull(options);
        return new(machine, options, options.ToSettings());
    }

    /// <summary>Replicates a command, and returns what <see cref="IStateMachine.Apply"/> has returned for it at this
    /// server. A majority then has the command on disk. It is applied at most once, whatever fails.</summary>
    /// <param name="command">At most 1 MiB, which are copied.</param>
    /// <param name="cancellation">Ends the wait. The command may still be applied.</param>
    /// <exception cref="NoResultException">There is no result. The exception says whether the command may be
    /// applied.</exception>
    public Task<byte[]> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation = default) =>
        command.Length <= MaxCommandBytes
            ? RequestAsync(command, null, cancellation)
            : throw new ArgumentException(
                $"the command has {command.Length} bytes, but at most {MaxCommandBytes} are allowed", nameof(command));

    /// <summary>Runs a function between two commands, when this server has applied every command that any server had
    /// acknowledged before this call. To be sure of that, a read goes through the log, and costs as much as a
    /// command.</summary>
    /// <param name="read">Reads the state machine, and must not change it. Its exception fails only this read.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="NoResultException">There is no result. It is safe to read again.</exception>
    public async Task<T> ReadAsync<T>(Func<T> read, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(read);
        T value = default!;
        await RequestAsync(default, () => value = read(), cancellation).ConfigureAwait(false);
        return value;
    }

    /// <summary>Stops the server, and fails the requests that still wait. Only <see cref="Completion"/> throws the
    /// error of a server that has failed.</summary>
    public async ValueTask DisposeAsync()
    {
        _service.Loop.Stop();
        await Task.WhenAny((Task[])[Completion]).ConfigureAwait(false);
    }

    private async Task<byte[]> RequestAsync(ReadOnlyMemory<byte> command, Action? read, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        var request = _service.Requests.Add(command.Span, read);
        using var deadline =
            new Deadline(SystemClock.Instance, (long)_timeout.TotalMilliseconds, () => TimeOut(request));
        using var registration = cancellation.Register(() =>
        {
            if (request.Result.TrySetCanceled(cancellation)) _service.Requests.Remove(request);
        });
        _service.Loop.Add(request);
        _service.Loop.Wake();
        return await request.Result.Task.ConfigureAwait(false);
    }

    private void TimeOut(Request request) => _service.Requests.Fail(request, Leader is { } leader
        ? $"there is no result after {_timeout}, although server {leader} leads"
        : $"there is no leader after {_timeout}: a majority of the servers must run, and at the first start all");

    private async Task RunAsync()
    {
        Exception? failure = null;
        try
        {
            // The host stops when all ports have ended, and a server without peers has no other.
            var serving = new TaskCompletionSource();
            await _host.RunAsync(() => serving.Task, serving.SetResult).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            failure = e;
            _logger.LogError(e, "the server stops: {Reason}", e.Message);
            throw;
        }
        finally
        {
            _service.Requests.Close(failure);
            await _host.SettleAsync().ConfigureAwait(false);
            Release();
        }
    }

    private T Hold<T>(T resource) where T : IDisposable
    {
        _held.Push(resource);
        return resource;
    }

    private void Release()
    {
        while (_held.TryPop(out var held)) held.Dispose();
    }
}
