using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Simulates the ZooKeeper session of the controller under test. Also simulates rival brokers that take over
/// as controller.</summary>
public sealed partial class ControllerWorld
{
    private static readonly Requirement NamesDiffer = new("CTRL-TOPIC-1",
        "the controller never creates two topics whose names differ only in '.' and '_'");

    private SimulatedEnsemble _ensemble = new();

    /// <summary>The topics that the controller created and that still exist. Topics that an admin tool created directly
    /// in ZooKeeper aren't listed.</summary>
    private ImmutableArray<string> _created = [];

    private int StoredEpoch => (_ensemble[Znodes.ControllerEpoch]?.Value as ControllerEpochZnode)?.Epoch ?? 0;

    private bool IsReadingStates =>
        _ensemble.Requests.Any(request => request is Read { Keys: [{ Kind: MetadataKind.Partition }, ..] });

    private bool IsWritingStates =>
        _ensemble.Requests.Any(request => request is Write { Operations: [.., { Key.Kind: MetadataKind.Partition }] });

    private void Put(MetadataKey key, MetadataValue value, string writer = "another program")
    {
        Note(() => $"{writer} writes {key}: {value}");
        _ensemble = _ensemble.Put(key, value);
    }

    private void Remove(MetadataKey key)
    {
        if (_ensemble[key] is null) return;
        Note(() => $"{key} disappears");
        _ensemble = _ensemble.Remove(key);
    }

    private void Serve()
    {
        var before = _ensemble.Store;
        _ensemble = _ensemble.Serve();
        var after = _ensemble.Store;
        if (after.Zxid == before.Zxid) return;

        Check(MetadataStore.StepInvariants, (before, after));
        var topics = after.List(Znodes.Topics);
        _created = topics.RemoveAll(t => !_created.Contains(t) && before.Entries.ContainsKey(Znodes.Topic(t)));
        Report(NamesDiffer.SameItems(_created.DistinctBy(TopicAdmission.MetricName), _created));
    }

    private void ServeSome()
    {
        for (var left = Dice.AnyOf(1, 2, 3, 8); left > 0 && !_ensemble.Requests.IsEmpty; left--) Serve();
    }

    private void Deliver()
    {
        _ensemble = _ensemble.Deliver(out var reply);
        if (reply is Listed { Folder.Kind: MetadataKind.Brokers } listed && Dice.OneIn(OddValueRarity))
            reply = listed with { Names = listed.Names.Add(Dice.AnyOf("backup", "-1", " 7")) };
        Give(reply);
    }

    /// <summary>Runs the ensemble until it is idle, or until the given number of replies has arrived.</summary>
    private void RunEnsemble(int replies)
    {
        for (; replies > 0 && Broken is null; replies--)
        {
            while (_ensemble.Replies.IsEmpty && !_ensemble.Requests.IsEmpty) Serve();
            if (!_ensemble.IsIdle) Deliver();
        }
    }

    private void Connect()
    {
        if (StoredEpoch == int.MaxValue) Put(Znodes.ControllerEpoch, new ControllerEpochZnode(1), "an operator");
        _ensemble = _ensemble.Connect();
        Give(new Connected(_ensemble.Session));
    }

    private void BreakConnection()
    {
        if (Dice.OneIn(3))
        {
            Connect();
            return;
        }
        var expires = Dice.OneIn(2);
        _ensemble = expires ? _ensemble.Expire() : _ensemble.Disconnect();
        Give(expires ? new Expired() : new Disconnected());
    }

    /// <summary>Deletes the znode <c>/controller</c>. In about half of the calls, a simulated rival then wins the
    /// controller election and sends metadata to some brokers.</summary>
    private void ChangeController()
    {
        Remove(Znodes.Controller);
        if (Dice.OneIn(2) || StoredEpoch == int.MaxValue) return;

        var winner = AnyBroker();
        Put(Znodes.Controller, new ControllerZnode(winner), $"broker {winner}");
        Put(Znodes.ControllerEpoch, new ControllerEpochZnode(StoredEpoch + 1), $"broker {winner}");
        foreach (var id in Dice.SomeOf(Registered))
            Receive(id, new UpdateMetadata(winner, StoredEpoch, EpochOf(id), [], []));
    }

    private void SuspectController()
    {
        var suspect = _ensemble[Znodes.Controller]?.Value is ControllerZnode znode ? znode.Broker : AnyBroker();
        Give(new ConnectionRefused(Dice.AnyOf(suspect, AnyBroker()), BrokerEpoch.Unknown));
    }
}
