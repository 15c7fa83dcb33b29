using Reference.Checking;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Specifications.Groups.Printing;

namespace Reference.Specifications.Groups.Assignments;

/// <summary>Uses random inputs to test the partition assignors and the encoding of subscriptions and assignments.
/// <see cref="AssignmentRules"/> and <see cref="WireFormat"/> specify the expected results.</summary>
internal sealed class AssignmentWorld : RandomWorld<AssignmentWorld>, IWorld<AssignmentWorld>
{
    private const int MaxGenerations = 5;
    private const string Moved = "a partition moves to another member", Refused = "invalid bytes are refused",
        Decoded = "valid bytes are decoded";

    private static readonly string LongTopic = new('x', byte.MaxValue + 2);

    private static readonly Requirement AssignmentSettles = new("GROUP-LIVE-2",
        $"after at most {MaxGenerations} generations, every partition has an owner and no partition moves any more");

    private static readonly Requirement BytesAreAsInKafka = new("GROUP-MEMBER",
        "subscriptions and assignments have Kafka's format, and invalid bytes are refused");

    private static readonly Requirement ValuesCompare = new("GROUP",
        "partitions are ordered by topic and then by number, and byte strings are compared by content");

    private enum Event { Start, Assign, Subscription, Assignment, Compare }

    public static IReadOnlyList<string> Kinds { get; } =
        ["start", "assign partitions", "send a subscription", "send an assignment", "compare values"];

    public static IReadOnlyList<string> Goals { get; } = [Moved, Refused, Decoded];

    protected override void Start() => Note(() => "each event of this run is independent of the others");

    protected override void AddMoves(List<Move> moves)
    {
        for (var kind = Event.Assign; kind <= Event.Compare; kind++) moves.Add(new((int)kind, 0));
    }

    protected override void Take(Move move)
    {
        switch ((Event)move.Kind)
        {
            case Event.Assign: AssignUntilStable(); break;
            case Event.Subscription: SendSubscription(new([.. Several(AnyTopic)], [.. Several(AnyPartition)])); break;
            case Event.Assignment: SendAssignment([.. Several(AnyPartition)]); break;
            case Event.Compare:
                Compare(AnyPartition(), AnyPartition());
                Compare(AnyBytes(), AnyBytes());
                break;
        }
    }

    private void AssignUntilStable()
    {
        var assignor = Dice.AnyOf(AssignmentRules.Range, AssignmentRules.RoundRobin, AssignmentRules.Sticky);
        var task = Assign(assignor, AssignmentTask.Random(Dice, ["a", .. Dice.SomeOf(["B", "c", "d"])]));
        for (var generation = 1; generation < MaxGenerations && !IsComplete(); generation++)
        {
            task = Assign(assignor, task);
            Reach(Moved);
        }
        Report(AssignmentSettles.Check(IsComplete(), task.ToString));
        if (assignor == AssignmentRules.Sticky) Report(AssignmentSettles.Same($"{task}", $"{Assign(assignor, task)}"));

        bool IsComplete() => task.Members.Values.Sum(member => member.Owned.Count) == task.Partitions.Count();
    }

    /// <summary>Runs an assignor and checks its result. Returns the input for the next rebalance, in which each member
    /// owns its newly assigned partitions.</summary>
    private AssignmentTask Assign(string assignor, AssignmentTask task)
    {
        if (Broken is not null) return task;
        Note(() => $"the assignor {assignor} gets {task}");
        var shares = Assignor.Assign(assignor, task.Members, task.Topics);
        Report(AssignmentRules.Check(assignor, task, shares));
        var members = task.Members.ToImmutableSortedDictionary(m => m.Key,
            m => m.Value with { Owned = shares.GetValueOrDefault(m.Key, []) }, StringComparer.Ordinal);
        return task with { Members = members };
    }

    private void SendSubscription(Subscription subscription)
    {
        Note(() => $"a member {Print.Of(subscription)}");
        CheckEncoding(WireFormat.Encode(subscription), ConsumerProtocol.Write(subscription));
        var bytes = MaybeCorrupt(WireFormat.Encode(subscription, AnyVersion(), Dice.OneIn(2) ? null : AnyBytes()));
        var specified = WireFormat.DecodeSubscription(bytes);
        Report(BytesAreAsInKafka.Same(Print.Of(specified), Print.Of(ConsumerProtocol.ReadSubscription(bytes))));
        Reach(specified is null ? Refused : Decoded);
    }

    private void SendAssignment(ImmutableSortedSet<TopicPartition> assignment)
    {
        Note(() => $"the group leader assigns {Print.List(assignment)}");
        CheckEncoding(WireFormat.Encode(assignment), ConsumerProtocol.Write(assignment));
        var bytes = MaybeCorrupt(WireFormat.Encode(assignment, AnyVersion()));
        Report(BytesAreAsInKafka.Same(
            Text(WireFormat.DecodeAssignment(bytes)), Text(ConsumerProtocol.ReadAssignment(bytes))));

        static string? Text(IEnumerable<TopicPartition>? decoded) => decoded is null ? null : Print.List(decoded);
    }

    private void CheckEncoding(Opaque specified, Opaque actual) =>
        Report(BytesAreAsInKafka.Same(Print.Of(specified), Print.Of(actual)));

    /// <summary>Returns a copy of a message. At random, the copy has a changed byte, ends too early, has additional
    /// bytes, or is intact.</summary>
    private Opaque MaybeCorrupt(Opaque sent)
    {
        var bytes = sent.Bytes;
        if (Dice.OneIn(3) && !bytes.IsEmpty) bytes = bytes.SetItem(Dice.Below(bytes.Length), AnyByte());
        if (Dice.OneIn(3)) bytes = bytes[..Dice.Below(bytes.Length)];
        if (Dice.OneIn(4)) bytes = bytes.AddRange(AnyBytes());
        var received = new Opaque(bytes);
        Note(() => $"another client sends {Print.Of(received)}");
        return received;
    }

    private void Compare(TopicPartition a, TopicPartition b)
    {
        Note(() => $"{a} is compared with {b}");
        var order = a.Topic == b.Topic ? (long)a.Partition - b.Partition : string.CompareOrdinal(a.Topic, b.Topic);
        Report(ValuesCompare.Same(Math.Sign(order), Math.Sign(a.CompareTo(b))));
        Report(ValuesCompare.SameItems([order < 0, order <= 0, order >= 0, order > 0], [a < b, a <= b, a >= b, a > b]));
    }

    private void Compare(byte[] one, byte[] other)
    {
        var (a, b, isSame) = (new Opaque([.. one]), new Opaque([.. other]), one.SequenceEqual(other));
        Note(() => $"{Print.Of(a)} is compared with {Print.Of(b)}");
        Report(ValuesCompare.SameItems(one, a.Bytes));
        Report(ValuesCompare.SameItems([isSame, !isSame, isSame], [a == b, a != b, a.Equals((object)b)]));
    }

    private IEnumerable<T> Several<T>(Func<T> draw) => Enumerable.Range(0, Dice.Below(4)).Select(_ => draw());

    private string AnyTopic() => Dice.OneIn(32) ? LongTopic : Dice.AnyOf("", "t", "u", "Zürich");

    private TopicPartition AnyPartition() => new(AnyTopic(), Dice.AnyOf(-1, 0, 1, Dice.Below(int.MaxValue)));

    private int AnyVersion() => Dice.AnyOf(-1, 0, 0, 1, 1, 2);

    private byte AnyByte() => Dice.AnyOf<byte>(0, 1, 2, (byte)sbyte.MaxValue, byte.MaxValue);

    private byte[] AnyBytes() => [.. Several(AnyByte)];
}
