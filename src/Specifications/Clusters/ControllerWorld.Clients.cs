using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Generates random requests to the controller. The simulated senders are clients, and brokers that want to
/// shut down.</summary>
public sealed partial class ControllerWorld
{
    private ImmutableArray<CallId> _waiting = [];
    private long _lastCall;

    private CallId NewCall()
    {
        _waiting = _waiting.Add(new(++_lastCall));
        return _waiting[^1];
    }

    private void AskAboutTopics()
    {
        var names = Random.NamesInRequest(Dice.AnyOf(1, 2, 3, 3));
        var timeoutMs = Dice.OneIn(4) ? (int)Dice.Near(0) : Dice.AnyOf(500, 30_000);
        Give(Dice.Below(_deletesTopics ? 5 : 4) switch
        {
            0 or 1 => new CreatePartitions(NewCall(), [.. names.Select(Growth)], timeoutMs, Dice.OneIn(2)),
            2 or 3 => new CreateTopics(NewCall(), [.. names.Select(Random.Topic)], timeoutMs, Dice.OneIn(3)),
            _ => new DeleteTopics(NewCall(), names, timeoutMs),
        });
        if (Dice.OneIn(4)) AskWhetherAllTopicsCanGrow();
    }

    /// <summary>Tests the limit on how many partitions one request may create. The method asks the controller to grow
    /// every topic to the maximum size, which often exceeds that limit. The request is a dry run
    /// (<c>ValidateOnly</c>).</summary>
    private void AskWhetherAllTopicsCanGrow()
    {
        var limit = _controller.Settings.MaxPartitions;
        var growths = RandomTopics.Names.Select(name => new NewPartitions(name, limit, []));
        Give(new CreatePartitions(NewCall(), [.. growths], TimeoutMs: 0, ValidateOnly: true));
    }

    private NewPartitions Growth(string name) => Random.Growth(name, AssignmentOf(name));

    private void AskToMoveLeaders()
    {
        var id = AnyBroker();
        var epoch = Dice.OneIn(OddValueRarity) ? new(Dice.Near(EpochOf(id).Value)) : EpochOf(id);
        if (Dice.OneIn(2)) Fire(_timers.OfType<RebalanceLeaders>());
        Give(Dice.Below(4) switch
        {
            0 => new ControlledShutdown(NewCall(), id, epoch),
            1 => new ConnectionRefused(id, epoch),
            _ => new ElectPreferred(Dice.OneIn(2) ? [] : Random.Partitions()),
        });
    }

    /// <summary>Tests a race: the controller receives several inputs while it is waiting for a response from ZooKeeper.
    /// The controller must take all these inputs into account when it next updates a partition.</summary>
    private void RaceWithEnsemble()
    {
        for (var rounds = Dice.AnyOf(0, 0, 3); rounds > 0; rounds--)
            foreach (var send in _sent) Respond(send, canFail: false);
        if (Dice.OneIn(2)) Give(new ElectPreferred([]));
        foreach (var id in Random.Replicas(Dice.Below(3))) Give(new ConnectionRefused(id, EpochOf(id)));
    }

    /// <summary>Tests how a broker handles unexpected input. First, the broker receives requests that are meant for the
    /// controller, whether or not it is the controller. Then the broker receives a response that matches none of its
    /// pending requests.</summary>
    private void SendUnexpectedInput()
    {
        AskAboutTopics();
        AskToMoveLeaders();
        var id = AnyBroker();
        var epoch = _sent.FirstOrDefault(send => send.To == id) is { } open
            ? new(open.Request.BrokerEpoch.Value - 1) : EpochOf(id);
        Give(Dice.AnyOf<Input>(new Unanswered(id, epoch), new Answered(id, epoch, ErrorCode.None, [])));
    }
}
