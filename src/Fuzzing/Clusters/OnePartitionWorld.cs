using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Nodes;

namespace Reference.Specifications.Clusters;

/// <summary>The base class of simulations that run one controller, with its ZooKeeper session, for one partition.
/// </summary>
internal abstract class OnePartitionWorld<TSelf>(Rules rules) : RandomWorld<TSelf>
    where TSelf : OnePartitionWorld<TSelf>, IWorld<TSelf>
{
    protected const int MaxRounds = 500;

    protected static readonly BrokerId Me = new(1);
    protected static readonly PartitionId Partition = new("t", 0);

    private Controller _controller = null!;

    protected ControllerNode Node { get; private set; } = ControllerNode.Started;

    protected SimulatedEnsemble Ensemble { get; set; } = new();

    protected ImmutableArray<BrokerId> Replicas { get; private set; }

    protected int MinInSync => _controller.Settings.MinInsyncReplicas;

    protected PartitionState? Stored => Ensemble.Store.StateOf(Partition);

    /// <summary>Checks what the controller does in one step.</summary>
    protected abstract void Check(Input input, ControllerStep step);

    /// <summary>Checks a state that the controller has stored.</summary>
    protected abstract void CheckStored(PartitionState? before, PartitionState after);

    protected void CreateTopic(ImmutableArray<BrokerId> replicas, int minInSync)
    {
        _controller = rules.New<Controller>(new ControllerSettings(Me) { MinInsyncReplicas = minInSync });
        Replicas = replicas;
        Ensemble = Ensemble.Put(MetadataKey.Topic(Partition.Topic), new TopicAssignment([replicas]));
        Note(() => $"the replicas are [{string.Join(',', replicas)}], and min.insync.replicas is {minInSync}");
    }

    protected BrokerEpoch EpochOf(BrokerId id) => new(Ensemble[MetadataKey.Broker(id)]?.Czxid ?? -1);

    protected void Register(BrokerId id, BrokerRegistration registration) =>
        Ensemble = Ensemble.Remove(MetadataKey.Broker(id)).Put(MetadataKey.Broker(id), registration);

    protected void Connect()
    {
        Ensemble = Ensemble.Connect();
        Give(new Connected(Ensemble.Session));
    }

    /// <summary>The partition's leader stores a new ISR, and notifies the controller.</summary>
    protected void ChangeIsr(BrokerSet isr)
    {
        var elr = isr.Count < MinInSync ? Stored!.Isr.Union(Stored.Elr).Except(isr) : [];
        if (Stored!.Isr.Equals(isr) && Stored.Elr.Equals(elr)) return;
        var restarted = Stored.Restarted.Intersection(elr);
        var changed = Stored with { Isr = isr, Elr = elr, Restarted = restarted, Version = Stored.Version + 1 };
        Note(() => $"the leader stores {changed}");
        Ensemble = Ensemble.Put(MetadataKey.Partition(Partition), new PartitionEntry(changed))
            .Put(MetadataKey.IsrChange($"isr_change_{Ensemble.Store.Zxid}"), new PartitionList([Partition]));
    }

    protected void RunEnsemble(int steps = MaxRounds)
    {
        for (; steps > 0 && Broken is null && !Ensemble.IsIdle; steps--)
        {
            if (Ensemble.Replies.IsEmpty) Serve();
            else
            {
                Ensemble = Ensemble.Deliver(out var reply);
                Give(reply);
            }
        }
    }

    /// <summary>Lets ZooKeeper and the brokers respond until the controller has nothing more to ask.</summary>
    protected void Settle(Func<Send, Input> respond)
    {
        RunEnsemble();
        for (var round = 0; round < MaxRounds && Broken is null && !Node.Awaited.IsEmpty; round++)
        {
            Give(respond(Dice.AnyIn(Node.Awaited)));
            RunEnsemble();
        }
        Require("CTRL-LIVE-1", "the controller comes to rest", Node.Awaited.IsEmpty && Ensemble.IsIdle);
    }

    protected void Give(Input input)
    {
        if (Broken is not null) return;
        Note(() => $"the controller learns: {input}");
        var step = Node.Take(_controller, input);
        (Node, Ensemble) = (step.Node, Ensemble.Ask(step.ToStore));
        Pin(input, step.Taken.Effects);
        Report(step.Judge([])?.Broken);
        foreach (var effect in step.Taken.Effects) Note(() => $"the controller acts: {effect}");
        Check(input, step);
    }

    private void Serve()
    {
        var before = Stored;
        Ensemble = Ensemble.Serve(out var change);
        Report(change?.Judge([])?.Broken);
        if (Stored is not { } after || after == before) return;
        Note(() => $"ZooKeeper stores {after}");
        CheckStored(before, after);
    }
}
