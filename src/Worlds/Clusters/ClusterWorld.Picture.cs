using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

/// <summary>Draws the simulated cluster: its partition, its controllers, and the brokers' sessions and registrations in
/// ZooKeeper.</summary>
public sealed partial record ClusterWorld
{
    private const int RequestsShown = 3;

    private PartitionDiagram Diagram => Replicas.Diagram;

    /// <summary>The broker that is registered as the controller in the ZooKeeper ensemble, or null if there is no
    /// controller.</summary>
    private BrokerId? ControllerId => (Stored.Read(MetadataKey.Controller).Node?.Value as ControllerZnode)?.Broker;

    private string ControllerIdBlock => ControllerId is { } id ? $"controller {id}" : "no controller";

    private string BrokersBlock =>
        $"brokers {_setup.Partition.AllBrokers.Where(id => RegistrationOf(id.Value - 1) is not null).Numbers()}";

    /// <inheritdoc/>
    public Picture Draw()
    {
        var (nodes, inFlight) = Replicas.Draw();
        var toEnsemble = _now.SelectMany((broker, i) => broker.Requests.Take(HasSession(i) ? RequestsShown : 0)
            .Select(request => new MessageInFlight(i + 1, Diagram.Ensemble, ClusterText.Label(request))));
        return new([.. nodes.Take(Diagram.Brokers).Select(DrawBroker), DrawEnsemble(nodes[^2]), nodes[^1]],
            [.. toEnsemble, .. _requests.Select(Message), .. inFlight])
        {
            Caption = ControllerId is { } id
                ? $"Broker {id} is the controller, in controller epoch {ControllerEpochIn(Stored)}."
                : "The ensemble names no controller.",
        };
    }

    /// <inheritdoc/>
    public string Dump() => $"{Replicas.Dump()}\n"
        + string.Concat(_now.Select((b, i) => $"broker {i + 1}: {b.Registration}; {b.Controller}; obeyed {b.Seen}\n"))
        + string.Join('\n', Stored.Entries.Select(entry => $"{entry.Key} = {entry.Value}"));

    private NodePicture DrawBroker(NodePicture replica, int i) => replica with
    {
        Memory = [.. ControllerBlocks(Broker(i)).Select(text => new Block(BlockKind.Other, text)), .. replica.Memory],
        SessionLeft = HasSession(i) || !IsUp(i) && RegistrationOf(i) is not null ? 1 : 0,
    };

    private static IEnumerable<string> ControllerBlocks(ClusterBroker broker)
    {
        if (!broker.Controller.IsController) yield break;
        yield return "controller";
        yield return KnownBrokersBlock(broker.Controller);
        if (broker.Watches.Contains(MetadataKey.Brokers)) yield return "watch";
    }

    private NodePicture DrawEnsemble(NodePicture ensemble) => ensemble with
    {
        Disk =
        [
            .. StateOf(Stored) is null ? [] : ensemble.Disk,
            new(BlockKind.Other, ControllerIdBlock),
            new(BlockKind.Other, BrokersBlock),
        ],
    };

    private static string KnownBrokersBlock(ControllerState controller) => $"knows {controller.Brokers.Keys.Numbers()}";

    private MetadataNode? RegistrationOf(int i) => Stored.Read(MetadataKey.Broker(Id(i))).Node;

    private static MessageInFlight Message(RequestInFlight r) =>
        new(r.From + 1, r.To + 1, $"{(r.IsAwaited ? "" : "late: ")}{ClusterText.Label(r.Request)}");
}
