using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>The controller's session, its rivals, and the properties of who is the controller.</summary>
public sealed partial class ControllerWorld
{
    private SimulatedEnsemble _ensemble = new();

    /// <summary>Whether the broker has said that it is the controller, and hasn't resigned since.</summary>
    private bool _isActive;

    /// <summary>The controller epoch that ZooKeeper has last given to this broker.</summary>
    private int _wonEpoch;

    private BrokerSet _suspected = [];

    private int StoredEpoch => _ensemble.Store.ControllerEpoch();

    private MetadataNode? Seat => _ensemble[MetadataKey.Controller];

    private bool HoldsSeat => _ensemble.IsConnected && Seat?.Owner == _ensemble.Session;

    private bool IsCalm => _ensemble is { IsConnected: true, IsIdle: true };

    private bool IsReadingStates =>
        _ensemble.Requests.Any(request => request is Read { Keys: [{ Kind: MetadataKind.Partition }, ..] });

    private static BrokerId? HolderOf(MetadataNode? seat) => (seat?.Value as ControllerZnode)?.Broker;

    private void Put(MetadataKey key, MetadataValue value, string writer = "another program")
    {
        Note(() => $"{writer} writes {key}: {value}");
        _ensemble = _ensemble.Put(key, value);
    }

    private void Remove(MetadataKey key)
    {
        if (_ensemble[key] is not null) Note(() => $"{key} disappears");
        _ensemble = _ensemble.Remove(key);
    }

    private void Serve(int requests)
    {
        for (; requests > 0 && !_ensemble.Requests.IsEmpty; requests--)
        {
            var (seat, epoch, request) = (Seat, StoredEpoch, _ensemble.Requests.Peek());
            _ensemble = _ensemble.Serve(out var change);
            if (change is null) continue;
            Report(change.Judge([])?.Broken);
            if (seat is null && Seat is not null) _wonEpoch = StoredEpoch;
            else if (seat is not null && Seat is null)
                Require("CTRL-SEAT-2",
                    "a broker removes only the controller that it has found dead, never its successor",
                    seat.Owner == _ensemble.Session || seat.Czxid == Heard(MetadataKey.Controller)?.Czxid);
            else Require("CTRL-FENCE-1", "a deposed controller changes no znode", epoch == _wonEpoch,
                () => $"{request}");
        }
    }

    private void Deliver()
    {
        _ensemble = _ensemble.Deliver(out var reply);
        if (reply is Listed { Folder.Kind: MetadataKind.Brokers } listed && Dice.OneIn(OddValueRarity))
            reply = listed with { Names = listed.Names.Add(Dice.AnyOf("backup", "-1", " 7")) };
        Give(reply);
    }

    private void RunEnsemble(int replies)
    {
        for (; replies > 0 && Broken is null && !_ensemble.IsIdle; replies--)
        {
            while (_ensemble.Replies.IsEmpty && !_ensemble.Requests.IsEmpty) Serve(1);
            if (!_ensemble.IsIdle) Deliver();
        }
    }

    /// <summary>An ACL forbids a request. An operator removes the notes that the controller couldn't.</summary>
    private void Deny()
    {
        var request = _ensemble.Requests.Peek();
        _ensemble = _ensemble.Deny();
        if (request is not Write write || !IsDispensable(write)) return;
        foreach (var note in write.Operations.OfType<RemoveEntry>())
        {
            if (note.Key.Kind == MetadataKind.Topic) _removedByHand = _removedByHand.Add(note.Key.Name);
            Remove(note.Key);
        }
    }

    /// <summary>An ACL forbids a write that serves an operator's request, but none of the earlier ones.</summary>
    private void DenyOperator()
    {
        OperatorActs();
        while (!_ensemble.Requests.IsEmpty && !(_ensemble.Requests.Peek() is Write w && IsDispensable(w))) Serve(1);
        if (!_ensemble.Requests.IsEmpty) Deny();
    }

    /// <summary>Whether a write serves one topic or removes notes, so that the cluster works without it.</summary>
    private static bool IsDispensable(Write write) => write.Operations.Any(o => ValueIn(o) is TopicAssignment)
        || write.Operations.Any(o => o.Key.Kind == MetadataKind.MissedDeletion)
        || write.Operations.All(o => o.Key.Kind is MetadataKind.ControllerEpoch or MetadataKind.Deletion
            or MetadataKind.IsrChange or MetadataKind.PreferredElection or MetadataKind.Reassignments);

    private void StartOverLater()
    {
        Serve(int.MaxValue);
        (_ensemble, _writes) = (_ensemble.Disconnect(), []);
    }

    private void Connect()
    {
        if (StoredEpoch == int.MaxValue) Put(MetadataKey.ControllerEpoch, new ControllerEpochZnode(1), "an operator");
        _ensemble = _ensemble.Connect();
        Give(new Connected(_ensemble.Session));
    }

    private void BreakConnection()
    {
        var expires = Dice.OneIn(3);
        _ensemble = expires ? _ensemble.Expire() : _ensemble.Disconnect();
        if (expires || Dice.OneIn(2)) Give(expires ? new Expired() : new Disconnected());
        else Connect();
    }

    /// <summary>Deletes <c>/controller</c>. Often a rival wins the election, and tells some brokers.</summary>
    private void ChangeController()
    {
        Remove(MetadataKey.Controller);
        if (Dice.OneIn(2) || StoredEpoch == int.MaxValue) return;
        var winner = AnyBroker();
        Put(MetadataKey.Controller, new ControllerZnode(winner), $"broker {winner}");
        Put(MetadataKey.ControllerEpoch, new ControllerEpochZnode(StoredEpoch + 1), $"broker {winner}");
        foreach (var id in Dice.SomeOf(Registered))
            Receive(id, new UpdateMetadata(winner, StoredEpoch, EpochOf(id), [], []));
    }

    private void SuspectController()
    {
        var (suspect, seat, wasCalm) = (Dice.AnyOf(HolderOf(Seat) ?? Me, AnyBroker()), Seat, IsCalm);
        Give(new ConnectionRefused(suspect, BrokerEpoch.Unknown));
        if (wasCalm && suspect == HolderOf(seat) && StoredEpoch > 0)
            Owe("CTRL-SEAT-5", "a controller that refuses connections is replaced", w => w.Seat?.Czxid != seat!.Czxid);
    }

    private void CheckSeat(Input input, ImmutableArray<Effect> effects, Write? denied)
    {
        var (resigns, makesWay) = (effects.Any(e => e is Resign),
            input is Denied && (denied is null || !IsDispensable(denied)));
        var mustResign = makesWay || input is Connected or Disconnected or Expired
            or Answered { Error: ErrorCode.StaleControllerEpoch };
        if (_isActive)
            Require("CTRL-SEAT-3", "a controller resigns when it can't be sure of its seat, and only then",
                resigns ? mustResign || !HoldsSeat || input is Denied { IsWrite: true } && _doomed.Count > 0
                    : !mustResign);
        Require("CTRL-STORE-2", "a controller that can't work makes way, and stands again later",
            !makesWay || !_isActive || effects is [.., Write { Operations: [.., RemoveEntry] }, StartOver]);
        Require("CTRL-STORE-1", "the controller sets a watch before it reads the watched znode",
            effects.LastOrDefault(e => e is Watch or Read or List) is not Watch);
        Require("CTRL-SEAT-1", "a broker acts as the controller only in an epoch that it has won",
            effects.OfType<Activate>().All(active => active.ControllerEpoch == _wonEpoch));
        if (input is ConnectionRefused refused && !_isActive)
            (_suspected, _duties) = (_suspected.Add(refused.Broker), []);
    }

    private void CheckWrite(Write write, Input input)
    {
        _writes = _writes.Add((write, [.. HeardBrokers.Select(HeardEpoch)]));
        var changes = write.Operations.Where(operation => operation.Key.Kind == MetadataKind.Partition).ToList();
        Require("CTRL-LEAD-6", "a write fits into ZooKeeper's limit", changes.Count <= Settings.PartitionsPerWrite);
        foreach (var change in changes)
            CheckElection(change, write.Operations.Select(ValueIn).OfType<TopicAssignment>().FirstOrDefault());
        foreach (var operation in write.Operations)
            if (operation is SetEntry { Value: BrokerRegistration } clearing) CheckClearing(clearing);
            else if (operation is SetEntry { Value: TopicAssignment next } set) CheckAssignment(set, next, write);
            else if (operation is RemoveEntry { Key: { Kind: MetadataKind.Topic } topic }
                && input is not Wrote { FailedIndex: >= 0 }) CheckRemoval(topic.Name, write);
            else if (operation is RemoveEntry { Key.Kind: MetadataKind.Controller } && input is not Denied)
                Require("CTRL-SEAT-5", "a broker removes no controller that seems alive, and resumes its own term",
                    HolderOf(Heard(operation.Key)) is { } holder && (holder == Me || _suspected.Contains(holder))
                    && Heard(operation.Key)!.Owner != _ensemble.Session);
    }
}
