using Microsoft.Extensions.Logging;
using Reference.Ensemble.Origins;
using Reference.Ensemble.Peers;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Models;
using Reference.Wire.Traces;
using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>The event loop that drives ZAB for a service: znodes, or a user's state machine. It buffers outgoing
/// messages and log records while it handles a batch of inputs. Each batch therefore needs only one disk sync, and one
/// network write per receiver.</summary>
/// <remarks>Only the loop may use ZAB, the service, the links and the mutable fields. Other threads add items to the
/// loop's inbox.</remarks>
internal sealed partial class BroadcastLoop : ILinkEvents, IDisposable
{
    private const int Capacity = 8192;

    private readonly IReplicatedService _service;
    private readonly EnsembleSettings _settings;
    private readonly IClock _clock;
    private readonly TraceWriter? _trace;
    private readonly ILogger _logger;
    private readonly EventLoop<Item> _loop;
    private readonly Core<NodeState, Input, Effect> _broadcast;
    private readonly Alarms<object> _alarms;
    private readonly Dictionary<NodeId, PeerLink> _links = [];
    private readonly Queue<Payload> _proposals = [];
    private readonly TaskCompletionSource _fault = new();

    /// <remarks>Before the loop runs, the service must have loaded the snapshot at the base of the history.</remarks>
    public BroadcastLoop(IReplicatedService service, EnsembleSettings settings, Recovered recovered, IClock clock,
        TraceWriter? trace, IStepObserver<NodeState, Input, Effect>? observer, ILogger logger)
    {
        (_service, _settings, _clock, _trace, _logger) = (service, settings, clock, trace, logger);
        _loop = new($"ensemble server {settings.MyId}", Capacity, Handle, Flush) { ExtraItems = 4 };
        _alarms = new(clock, PostAlarm);
        var (durable, reconfigurer) = (recovered.Durable, RulesFor(settings, recovered.Durable));
        (_reconfigurer, Rules) = (reconfigurer, reconfigurer.Zab);
        _reconfig = new(reconfigurer.Initial, reconfigurer.Take, []);
        AllowsChanges = CanChangeMembers(settings, durable);
        _broadcast = new(Peer.Recover(durable), Rules.Take, ObserversOf(Rules.Settings, durable, observer));
        _snapshots = new(settings, recovered.SnapshotBytes);
        PeerAddress = FirstAddress(reconfigurer);
        _origin = OriginOf(_storedId = recovered.Id, FirstTransaction());
    }

    /// <summary>This task fails if the server can't write a snapshot. The server must then stop.</summary>
    public Task Fault => _fault.Task;

    public NodeState State => _broadcast.State;

    /// <summary>The storage reports to this loop, so it is made after the loop, and set before the loop runs.</summary>
    public EnsembleStorage Storage { get; set; } = null!;

    /// <summary>Runs until <see cref="Stop"/> is called.</summary>
    public Task RunAsync()
    {
        _noted = CommitNote.Zxid;
        CountStart();
        BeginProbe();
        _origin = _origin with { HasUserData = HasUserDataOnDisk() };
        _loop.Inbox.Post(new(null, new Started()));
        if (_settings.ReadOnlyModeEnabled) _loop.Inbox.Post(new(null, new CommitRecalled(_noted)));
        return _loop.RunAsync();
    }

    /// <summary>Ends the loop after it has handled all inputs that are already in its inbox.</summary>
    public void Stop()
    {
        _alarms.Dispose();
        _loop.Inbox.Close(new(null, new Stopped()));
    }

    /// <summary>Adds an input for <see cref="IReplicatedService.Take"/>, without waking the loop. Returns false if the
    /// loop has stopped.</summary>
    public bool Add(object input) => _loop.Inbox.Add(new(null, input));

    /// <summary>Returns a task that ends when the loop has handled all earlier inputs.</summary>
    public Task PingAsync()
    {
        var ping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_loop.Inbox.Post(new(null, ping))) ping.SetCanceled();
        return ping.Task;
    }

    /// <summary>Queues a new transaction, which ZAB replicates after the current input if this server leads.</summary>
    public void Propose(Payload transaction) => _proposals.Enqueue(transaction);

    /// <summary>Sends a message behind all earlier ones on the same link, or drops it if there is no link.</summary>
    public void Send(NodeId to, object message)
    {
        if (_links.TryGetValue(to, out var link)) link.Send(message);
    }

    /// <summary>Sets or postpones one of the service's alarms.</summary>
    public void SetAlarm(object alarm, long ms) => _alarms.Set(alarm, ms);

    public void OnPersisted(int count) => _loop.Inbox.Post(new(null, new Persisted(count)));

    public void OnOpened(PeerLink link) => _loop.Inbox.Post(new(link, new LinkOpened()));

    public void Received(PeerLink link, object message) => _loop.Inbox.Add(new(link, message));

    public void Ended(PeerLink link, string why) => _loop.Inbox.Post(new(link, new LinkEnded(why)));

    public void Wake() => _loop.Inbox.Wake();

    /// <remarks>The method awaits, because Coyote can't rewrite a method that returns another assembly's
    /// task.</remarks>
    public async ValueTask RoomAsync() => await _loop.Inbox.WaitForRoomAsync().ConfigureAwait(false);

    public void AssertInside() => _loop.AssertInside();

    public void Dispose() => _alarms.Dispose();

    /// <summary>Returns the checks that <c>--check-invariants</c> runs after each step of ZAB.</summary>
    [Rule("ZAB-INV-30")]
    internal static InvariantCheck<NodeState, Input, Effect> ChecksOf(Peer rules) =>
        new("broadcast", [], NodeState.StepInvariants) { Model = (s, i, t) => ProvedModels.Refuses(rules, s, i, t) };

    private List<IStepObserver<NodeState, Input, Effect>> ObserversOf(PeerSettings settings, Durable durable,
        IStepObserver<NodeState, Input, Effect>? observer)
    {
        List<IStepObserver<NodeState, Input, Effect>> observers = [];
        if (observer is not null) observers.Add(observer);
        if (_trace is not null)
            observers.Add(_trace.ObserverFor(TracedCores.Broadcast, settings.Self.ToString(), settings, durable));
        if (_settings.CheckInvariants) observers.Add(ChecksOf(Rules));
        return observers;
    }

    private void PostAlarm(object alarm) => _loop.Inbox.Post(new(null,
        alarm is Alarm own ? new AlarmFired(own)
        : alarm is WriteOverdue or ProbeOverdue ? alarm
        : _service.InputFor(alarm)));

    private void Handle(Item item)
    {
        if (Defers(item)) return;
        switch (item.Event)
        {
            case Notification vote when IsCurrent(item.Link):
                Take(new Received(item.Link!.Peer, WithoutUnprovenFounders(item.Link.Peer, vote)));
                break;
            case Message message when IsCurrent(item.Link):
                Take(new Received(item.Link!.Peer, message));
                if (message is Pong || (message is Ping && State.Following?.Stage == FollowerStage.Awaiting))
                    PostponeSynchronizationLimit(item.Link.Peer);
                break;
            case LinkMoves moves when IsCurrent(item.Link):
                OnLinkMoves(item.Link!.Peer);
                _service.LinkMoved(item.Link.Peer, moves.IsOfService);
                break;
            case LinkDrains when IsCurrent(item.Link):
                _service.LinkMoved(item.Link!.Peer, bringsWrites: false);
                break;
            case WriteOverdue when !(_overdueAtMs <= _clock.NowMs):
                break;      // the deadline of a write that has finished
            case AlarmFired fired when _clock.NowMs < _dueMs[(int)fired.Alarm]:
                break;      // it was set again while it waited in the inbox
            case Input news and (Persisted or WriteOverdue):
                _overdueAtMs = null;
                Take(news);
                break;
            case Input input:
                Take(input);
                break;
            case LinkOpened:
                Open(item.Link!);
                break;
            case LinkEnded ended when IsCurrent(item.Link):
                Forget(item.Link!, ended.Why);
                break;
            case MemberConfig file when IsCurrent(item.Link):
                _files = _files.SetItem(item.Link!.Peer, file);
                break;
            case Origin origin when IsCurrent(item.Link):
                OnOrigin(item.Link!.Peer, origin);
                break;
            case EnsembleId stored:
                (_storedId, _overdueAtMs) = (stored, null);
                AgreeOnId();
                break;
            case CallFailed call:
                OnProbed(call.Peer, _links.ContainsKey(call.Peer) ? null : call.Other);
                break;
            case ProbeOverdue:
                OnProbeOverdue();
                break;
            case SnapshotWritten written:
                OnSnapshotWritten(written);
                break;
            case TaskCompletionSource ping:
                ping.SetResult();
                break;
            case Stopped:
                NoteCommit();
                foreach (var link in _links.Values) link.Close("this server is stopping");
                _links.Clear();
                _deferred?.Clear();
                break;
            case var input when item.Link is null:
                _service.Take(input);
                break;
            case var message when IsCurrent(item.Link):
                _service.Receive(item.Link!.Peer, message);
                break;
        }

        if (_foreignLinks.Count > 0) EndForeignLinks();
        while (_proposals.TryDequeue(out var proposal)) Take(new Proposed(proposal));
        if (_snapshots.IsDue) RequestSnapshot();
    }

    private bool IsCurrent(PeerLink? link) => link is not null && _links.GetValueOrDefault(link.Peer) == link;

    private void Open(PeerLink link)
    {
        if (_links.Remove(link.Peer, out var former))
        {
            former.Close("the other server opened a new link");
            Disconnect(link.Peer);
        }
        _links[link.Peer] = link;
        _logger.LogInformation("connected to server {Peer}, protocol version {Version}", link.Peer, link.Version);
        link.Send(_origin);
        OnOrigin(link.Peer, link.Origin);
        Take(new Connected(link.Peer));
        ExchangeFiles(link);
    }

    private void Forget(PeerLink link, string why)
    {
        _links.Remove(link.Peer);
        _logger.LogInformation("link to server {Peer} ended: {Why}", link.Peer, why);
        Disconnect(link.Peer);
    }

    private void Disconnect(NodeId peer)
    {
        (_files, _origins) = (_files.Remove(peer), _origins.Remove(peer));
        Take(new Disconnected(peer));
        _service.LinkEnded(peer);
    }

    private void Flush()
    {
        EndProbeIfDone();
        if (!_origin.HasUserData && ServiceHasUserData([])) AgreeOnId();
        if (IsNoteDue) NoteCommit();
        if (AllowsChanges) ReportZab();
        _service.Publish();
        foreach (var link in _links.Values) link.Flush();
        WatchFailures();
        Storage.Start();
        WatchDisk();
        _service.Flush();
        _trace?.Flush();
    }

    /// <summary>An item in the inbox of the server's event loop, for example a message from another server or a request
    /// from a client.</summary>
    private readonly record struct Item(PeerLink? Link, object Event);

    private sealed record LinkOpened;

    private sealed record LinkEnded(string Why);

    /// <param name="Bytes">Null if the snapshot was skipped, because the disk has no room for it.</param>
    private sealed record SnapshotWritten(Zxid Zxid, long? Bytes);

    private sealed record Stopped;
}
