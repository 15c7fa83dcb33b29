using Reference.Checking;
using Reference.Replication.Replicas;

namespace Reference.Systematic.Worlds;

/// <summary>Explores an idempotent producer on one connection, while its topic is deleted and created again.</summary>
[Trait("Rule", "REPL-IDEM-8")]
public sealed class RecreatedTopicTests
{
    private delegate ProducerVerdict Leader(Producers known, ProducerBatch batch, bool followsRefusal);

    private static readonly ProducerRules Rules = ProducerRules.Standard;

    [Fact]
    public void A_producer_that_goes_on_never_fails() => Assert.Null(BrokenIn(new(Rules.CheckInOrder)));

    [Fact]
    public void A_leader_that_insists_on_number_0_fails_the_producer_after_a_deletion()
    {
        var world = new World((known, batch, _) => Rules.Check(known, batch, isWholeLog: true));
        Assert.Null(BrokenIn(world with { Deletions = 0 }));
        Assert.Equal("fatal", BrokenIn(world));
    }

    [Fact]
    public void A_leader_that_accepts_any_first_number_fails_the_producer_after_a_refusal()
    {
        var world = new World((known, batch, _) => Rules.Check(known, batch, isWholeLog: false)) { Deletions = 0 };
        Assert.Null(BrokenIn(world with { Refusals = 0 }));
        Assert.Equal("fatal", BrokenIn(world));
    }

    private static string? BrokenIn(World start) =>
        Explorer.Run(new WorldModel<World>(() => start)).Violation?.Broken.Invariant;

    /// <summary>Each batch has one record, whose sequence number names it. The producer resends from its oldest open
    /// batch, but may send new batches at any time, as Java's does.</summary>
    private sealed record World(Leader Leader) : IWorld<World>
    {
        private const int Batches = 4, InFlight = 3;
        private const int Send = 0, Deliver = 1, Answer = 2, Refuse = 3, Delete = 4, Create = 5, GiveUp = 6;

        public static IReadOnlyList<string> Kinds { get; } =
            ["send", "deliver", "answer", "!refuse", "!delete", "create", "!give up"];

        public static IReadOnlyList<string> Goals => [];

        public int Refusals { get; init; } = 2;

        public int Deletions { get; init; } = 1;

        public Broken? Broken { get; private init; }

        public ulong Reached => 0;

        public IReadOnlyList<string> Trail => [];

        private bool Exists { get; init; } = true;

        private ImmutableList<int> Log { get; init; } = [];

        private ImmutableList<int> Open { get; init; } = [.. Enumerable.Range(0, Batches)];

        private ImmutableList<int> Requests { get; init; } = [];

        private ImmutableList<(int Batch, ReplicaError Error)> Answers { get; init; } = [];

        private (int Last, int Highest) Sent { get; init; } = (-1, -1);

        private int? Refused { get; init; }

        /// <summary>A topic isn't deleted and created again between two batches that are in flight together.</summary>
        private bool IsDeletionFelt =>
            Answers.IsEmpty ? Requests.IsEmpty : Answers[^1].Error == ReplicaError.UnknownTopicOrPartition;

        public void Moves(List<Move> moves) => moves.AddRange(
            Enumerable.Range(0, Kinds.Count).Select(kind => new Move(kind, 0)).Where(move => After(move) is not null));

        public World? After(Move move) => move.Kind switch
        {
            Send when NextToSend() is { } next =>
                this with { Requests = Requests.Add(next), Sent = (next, Math.Max(next, Sent.Highest)) },
            Deliver when Requests is [var batch, ..] =>
                Respond(Exists ? Decide(batch) : ReplicaError.UnknownTopicOrPartition),
            Refuse when Exists && Refusals > 0 && !Requests.IsEmpty =>
                Respond(ReplicaError.NotEnoughReplicas) with { Refusals = Refusals - 1 },
            Answer when Answers is [var (batch, error), ..] => Receive(batch, error),
            GiveUp when Answers is [(var batch, ReplicaError.UnknownTopicOrPartition), ..] && batch == Open[0] =>
                Receive(batch, ReplicaError.None),
            Delete when Deletions > 0 => this with { Exists = false, Log = [], Deletions = Deletions - 1 },
            Create when !Exists && IsDeletionFelt => this with { Exists = true },
            _ => null,
        };

        public ulong Fingerprint(ulong seed)
        {
            var f = new Fingerprint(seed);
            int[] numbers = [Refusals, Deletions, Exists ? 1 : 0, Sent.Last, Sent.Highest, Refused ?? -1];
            foreach (var part in (IEnumerable<int>[])
                [numbers, Log, Open, Requests, Answers.Select(answer => (int)answer.Error * Batches + answer.Batch)])
                foreach (var number in part.Append(int.MinValue)) f.Add(number);
            return f.Value;
        }

        private static ProducerBatch BatchOf(int sequence) => new(1, 0, sequence, 1, 0);

        private int? NextToSend() =>
            Requests.Count + Answers.Count < InFlight
            && Open.Except(Requests).Except(Answers.Select(answer => answer.Batch)).ToArray() is [var next, ..]
            && (next > Sent.Highest || next == Open[0] || next == Sent.Last + 1)
                ? next
                : null;

        private ReplicaError Decide(int batch) => Leader(Rules.Of(Log.Select(BatchOf)), BatchOf(batch),
            Refused is { } refused && BatchOf(batch).Follows(BatchOf(refused))).Error;

        private World Respond(ReplicaError error) => this with
        {
            Requests = Requests.RemoveAt(0),
            Answers = Answers.Add((Requests[0], error)),
            Log = error == ReplicaError.None ? Log.Add(Requests[0]) : Log,
            Refused = error == ReplicaError.None ? null : Requests[0],
        };

        private World Receive(int batch, ReplicaError error) => this with
        {
            Answers = Answers.RemoveAt(0),
            Open = error == ReplicaError.None ? Open.Remove(batch) : Open,
            Broken = error == ReplicaError.OutOfOrderSequence && batch == Open[0]
                ? new("fatal", "a producer's oldest open batch is never out of order", $"batch {batch}")
                : null,
        };
    }
}
