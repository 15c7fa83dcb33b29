using Microsoft.Extensions.Logging;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Runs a state machine that keeps its data in ZooKeeper, such as the controller.</summary>
/// <remarks>Each connection, disconnection or session expiry begins a new generation. ZooKeeper results from an earlier
/// generation are dropped, because the state machine already knows that their connection was lost.</remarks>
public sealed class MetadataCore<TState> : ISessionListener
{
    private readonly Core<TState, Input, Effect> _core;
    private readonly Action<Effect> _run;
    private readonly EventLoop<Action> _loop;
    private readonly MetadataZnodes _store;
    private readonly Alarms<Alarm> _alarms;
    private readonly BackgroundTasks _background = new();
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly string _name;
    private ZooKeeperClient? _client;
    private int _generation;
    private Deadline? _pause;

    /// <param name="name">The name of the state machine in log lines.</param>
    /// <param name="core">The state machine to run.</param>
    /// <param name="run">Runs all effects except alarms and accesses to ZooKeeper.</param>
    /// <param name="clock">The clock for the state machine's alarms.</param>
    /// <param name="log">Receives each step of the state machine at debug level.</param>
    public MetadataCore(string name, Core<TState, Input, Effect> core, Action<Effect> run, IClock clock, ILogger log)
    {
        (_name, _core, _run, _clock, _log) = (name, core, run, clock, log);
        // A step over thousands of partitions takes some time. On the thread of the ZooKeeper client, such a step would
        // delay messages from ZooKeeper.
        _loop = new($"the {name}", int.MaxValue, run => run(), () => { }, runsInline: false);
        _store = new(
            (generation, input) => Do(() => OnResult(generation, input)), key => Post(new Changed(key)), clock, log);
        _alarms = new(clock, alarm => Do(() => OnAlarm(alarm)));
    }

    /// <summary>Identifies the state machine's event loop, so that other code can check that it is running on this
    /// loop.</summary>
    public LoopScope Scope => _loop.Scope;

    /// <summary>Raised when the state machine has given up after a denied request.</summary>
    internal event Action? StartedOver;

    /// <summary>The requests of the state machine to the ensemble.</summary>
    internal MetadataZnodes Store => _store;

    /// <summary>The current state, for code on the state machine's event loop.</summary>
    internal TState State => _core.State;

    /// <summary>Returns the current state of the state machine. Any thread can call this method.</summary>
    public Task<TState> StateAsync() => _loop.Ask(() => _core.State);

    /// <summary>Runs the state machine until <see cref="Close"/> is called. The task fails if the state machine throws
    /// an exception.</summary>
    public async Task RunAsync()
    {
        // The broker must stop as soon as one task fails. WhenAll would wait for ever for the others.
        await await Task.WhenAny([_loop.RunAsync(), _store.RunAsync(), _background.Failed]).ConfigureAwait(false);
    }

    /// <summary>Adds an input to the state machine's queue.</summary>
    public void Post(Input input) => Do(() => Take(input));

    /// <summary>Runs an action on the state machine's event loop. Returns false if the state machine has
    /// stopped.</summary>
    public bool Do(Action run) => _loop.Inbox.Post(run);

    /// <summary>Passes an input to the state machine immediately. Only code on the state machine's event loop is
    /// allowed to call this method.</summary>
    public void Take(Input input)
    {
        _loop.AssertInside();
        var step = _core.Take(input);
        if (_log.IsEnabled(LogLevel.Debug)) Log(input, step);
        foreach (var effect in step.Effects) Run(effect);
    }

    /// <summary>Stops the state machine after it has processed all waiting inputs. Then runs the given action on the
    /// event loop.</summary>
    public void Close(Action last) => _loop.Inbox.Close(() =>
    {
        last();
        _store.Close();
        _alarms.Dispose();
        _pause?.Dispose();
    });

    /// <inheritdoc/>
    public void OnConnected(ZooKeeperClient client)
    {
        var session = client.SessionId;
        Do(() =>
        {
            _client = client;
            TakeSessionEvent(new Connected(session));
        });
    }

    /// <inheritdoc/>
    public void OnDisconnected() => Do(() => TakeSessionEvent(new Disconnected()));

    /// <inheritdoc/>
    public void OnExpired() => Do(() => TakeSessionEvent(new Expired()));

    private void TakeSessionEvent(Input input)
    {
        _generation++;
        Take(input);
    }

    private void OnResult(int generation, Input result)
    {
        if (generation == _generation) Take(result);
    }

    private void OnAlarm(Alarm alarm)
    {
        if (alarm is RegistrationDue) _background.Run(FireAfterSyncAsync(_client!, _generation, alarm));
        else Take(new AlarmFired(alarm));
    }

    /// <summary>A starting broker gives up after a timeout if another ZooKeeper session still holds its broker id. But
    /// ZooKeeper can't expire that session while the ensemble has no leader. So this method delays the timeout until
    /// ZooKeeper answers a <c>sync</c> request, which proves that the ensemble has a leader.</summary>
    private async Task FireAfterSyncAsync(ZooKeeperClient client, int generation, Alarm alarm)
    {
        try
        {
            await client.SyncAsync().ConfigureAwait(false);
            Do(() => OnResult(generation, new AlarmFired(alarm)));
        }
        catch (ZooKeeperException)
        {
            // The connection is lost. After reconnecting, the state machine sets its alarm again (CTRL-REG-4).
        }
    }

    private void Run(Effect effect)
    {
        switch (effect)
        {
            case Watch or Read or List or Write:
                _store.Run(_client!, _generation, effect);
                break;
            case SetAlarm set:
                _alarms.Set(set.Alarm, set.AfterMs);
                break;
            case StartOver:
                PauseAndReconnect();
                break;
            default:
                _run(effect);
                break;
        }
    }

    private void PauseAndReconnect()
    {
        var (generation, session) = (++_generation, _client!.SessionId);
        _pause = new(_clock, EnsembleTroubles.RetryMs, () => Do(() =>
        {
            if (generation == _generation) TakeSessionEvent(new Connected(session));
        }));
        StartedOver?.Invoke();
    }

    private void Log(Input input, Step<TState, Effect> step)
    {
        if (step.Ignored is { } why) _log.LogDebug("{Name}: {Input}: ignored: {Why}", _name, input, why);
        else _log.LogDebug("{Name}: {Input}: {Effects}", _name, input, string.Join(" | ", step.Effects));
    }
}
