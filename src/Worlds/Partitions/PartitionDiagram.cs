using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>Helps to draw a simulated partition as a sequence diagram. Each participant in the diagram has a number.
/// For example, with 3 brokers, the brokers are 1 to 3, the ZooKeeper ensemble is 4, and the client is 5.</summary>
internal readonly partial record struct PartitionDiagram(int Brokers)
{
    public int Ensemble => Brokers + 1;

    /// <summary>The number of the diagram's client node, which represents all producers and consumers.</summary>
    public int Client => Brokers + 2;

    public string Name(int node) =>
        node == Client ? "the client" : node == Ensemble ? "the ensemble" : $"broker {node}";

    public Cause At(int node, string does, string suffix = "", ChoiceKind kind = ChoiceKind.Act) =>
        Cause.At(node, Name(node), does, suffix, kind);

    public static MessageInFlight Message(int from, int to, object message) =>
        new(from, to, PartitionText.Label(message));

    public Cause Delivery(int from, int to, object message) => Cause.Of(Message(from, to, message),
        $"{Words.Capital(Name(to))} receives “{PartitionText.Label(message)}” from {Name(from)}");

    public Cause Command(int broker, PartitionState state)
    {
        var leader = state.Leader == BrokerId.None ? "no broker"
            : state.Leader.Value == broker ? "it" : $"broker {state.Leader}";
        return Cause.Of(Message(Ensemble, broker, state),
            $"Broker {broker} learns that {leader} leads epoch {state.LeaderEpoch}").AsRoutine(state.Version == 0);
    }

    public Cause StoreRequest(int broker, ReplicaEffect request, bool losesResponse)
    {
        var delivery = Delivery(broker, Ensemble, request);
        return !losesResponse ? delivery
            : Cause.Of(Message(broker, Ensemble, request), $"{delivery.Choice.Text}, but the response is lost",
                ChoiceKind.OtherFault).Then(new(broker, "response", Ensemble, IsFault: true));
    }

    public Cause Production(int broker, int number, bool waitsForAll)
    {
        var (name, acks) = (PartitionText.Letter(number), waitsForAll ? "acks=all" : "acks=1");
        return Cause.Of(new(Client, broker, $"write {name}, {acks}"),
            $"The client sends record {name} to broker {broker} with {acks}", ChoiceKind.Act);
    }

    public Cause Consumption(int broker) =>
        Cause.Of(new(Client, broker, "read"), $"The client reads from broker {broker}", ChoiceKind.Act);

    public Cause Election(int broker) =>
        new(new(ChoiceKind.Act, Ensemble, $"The controller chooses broker {broker} as leader"));

    public Cause Expiry(int broker, bool isUp) =>
        At(broker, "loses its session", " with the ensemble", isUp ? ChoiceKind.OtherFault : ChoiceKind.Act);

    public Cause Registration(int broker) =>
        Cause.Of(new(broker, Ensemble, "register"), $"Broker {broker} registers in the ensemble", ChoiceKind.Act);

    public Cause Restart(int broker) => At(broker, "restarts", kind: ChoiceKind.Restart);

    public Cause Kill(int broker, string suffix) => At(broker, "is killed", suffix, ChoiceKind.Stop);

    public Cause PowerLoss(int broker, int kept, string suffix = "") =>
        At(broker, "loses power", $"{suffix}, with {Words.Count(kept, "record")} on its disk", ChoiceKind.CutPower);
}
