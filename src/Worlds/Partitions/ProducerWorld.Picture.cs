using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Worlds.Partitions;

/// <summary>A simulation of an idempotent producer. This file has the methods that display the simulation to a
/// user.</summary>
public sealed partial record ProducerWorld
{
    private const int Producer = 1, Leader = 2, Follower = 3;

    private ImmutableArray<BatchName> Logged => [.. _log.Select(NameOf)];

    private ImmutableArray<BatchName> Saved =>
    [
        .. _formerAcked.GroupBy(acked => acked.Epoch).SelectMany(epoch => Enumerable.Range(0, _setup.Records)
            .Where(number => epoch.Any(acked => acked.First == FirstSequenceOf(number)))
            .Select(number => new BatchName(epoch.Key, number))),
        .. _acknowledged.Select(CurrentBatch),
    ];

    /// <summary>The batch that the leader expects to receive next from the producer.</summary>
    private BatchName Expected => _known.States.Values.FirstOrDefault() is { } known
        ? new(known.Epoch, NumberOf(known.Batches[^1]) + 1) : default;

    /// <inheritdoc/>
    public Picture Draw() => new(
    [
        new("the producer", "P", NodeRole.Client, $"has producer epoch {_epoch}")
        {
            Memory = [.. Saved.Select(batch => new Block(BlockKind.Other, $"{batch} saved"))],
        },
        new("the leader", "L", NodeRole.Leader, $"expects {Expected}") { Disk = DrawLog(_log.Length), IsInIsr = true },
        new("the follower", "F", NodeRole.Follower, "copies the log") { Disk = DrawLog(_copied), IsInIsr = true },
    ], [.. _former.Select(FormerBatch).Concat(_late.Concat(_inFlight).Select(CurrentBatch)).Select(Request)]);

    /// <inheritdoc/>
    public string Dump() => $"log: {string.Join("; ", _log)}\n"
        + $"known to the leader: {string.Join("; ", _known.States.Values.SelectMany(known => known.Batches))}";

    Cause IComparableWorld<ProducerWorld>.CauseOf(Move move) => move.Kind switch
    {
        Send => Cause.At(Producer, "the producer", $"sends {CurrentBatch(_next)}").AsRoutine(),
        Deliver => Arrival(CurrentBatch(_inFlight[0]), Connections.Open, ""),
        DeliverLate => Arrival(CurrentBatch(_late[0]), Connections.Broken, " over the old connection"),
        DeliverFormer => Arrival(FormerBatch(_former[0]), Connections.Former, " from the old producer"),
        Copy => Cause.Of(new(Leader, Follower, $"{Logged[_copied]}"), $"The follower copies {Logged[_copied]}",
            ChoiceKind.Act),
        Break => Cause.Of(new(Producer, Leader, "connection"),
            "The connection breaks, and the producer sends all unacknowledged batches again", ChoiceKind.Drop),
        Refuse => Cause.At(Leader, "the leader", $"refuses {CurrentBatch(_inFlight[0])}",
            ", because too few replicas are in sync", ChoiceKind.OtherFault),
        FailOver =>
            Cause.At(Leader, "the leader", "fails", ", and swaps places with the follower", ChoiceKind.OtherFault),
        Restart => Cause.At(Leader, "the leader", "restarts", kind: ChoiceKind.OtherFault),
        _ => Cause.At(Producer, "the producer", "is replaced", " by a new producer", ChoiceKind.OtherFault),
    };

    IEnumerable<DiagramRow> IComparableWorld<ProducerWorld>.ChangesSince(ProducerWorld before)
    {
        if (_log.Length < before._log.Length)
            yield return new(Leader, $"lacks {Words.List(before.Logged.Skip(_log.Length))}");
        if (Expected != before.Expected) yield return new(Leader, $"expects {Expected}", IsMinor: true);
        foreach (var batch in Saved.Except(before.Saved)) yield return new(Producer, $"{batch} is saved", Leader);
    }

    private Cause Arrival(BatchName name, Connections connection, string origin)
    {
        var reaction = VerdictOn(BatchOf((short)name.Epoch, name.Number), connection) switch
        {
            { Error: not ReplicaError.None } => $"refuses {name}",
            { Duplicate: not null } => "recognizes a duplicate",
            _ => $"appends {name}",
        };
        return Cause.Of(Request(name), $"The leader receives {name}{origin}").Then(new(Leader, reaction));
    }

    private ImmutableArray<Block> DrawLog(int batches) =>
        PartitionDiagram.DrawLog(Logged.Take(batches).Select(batch => $"{batch}"), _copied);

    private BatchName CurrentBatch(int number) => new(_epoch, number);

    private BatchName FormerBatch(int number) => new(_epoch - 1, number);

    private static BatchName NameOf(ProducerBatch batch) => new(batch.Epoch, NumberOf(batch));

    private static MessageInFlight Request(BatchName batch) => new(Producer, Leader, $"{batch}");
}
