using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Systematic.Zab;

/// <summary>Creates starting states for the unit tests of a ZAB server. The ensemble has three servers.</summary>
internal static class Given
{
    public static readonly NodeId One = new(1), Two = new(2), Three = new(3);

    public static readonly Payload Text = new("text"u8.ToArray());

    public static Zxid Z(int epoch, uint counter) => Zxid.Of(epoch, counter);

    public static Peer Server(int id, uint lastCounter = uint.MaxValue, int retained = 0) =>
        new(new(new(id), [One, Two, Three]) { LastCounter = lastCounter, RetainedTransactions = retained });

    public static Durable Disk(int accepted, int current, params Zxid[] zxids) =>
        new(accepted, current, zxids.Aggregate(History.Empty, (h, z) => h.Add(z, Text)));

    public static Step After(this Peer peer, NodeState state, params Input[] inputs)
    {
        var step = new Step(state, []);
        foreach (var input in inputs)
        {
            step = peer.Take(step.State, input);
            Assert.All(NodeState.Invariants, i => Assert.True(i.Holds(step.State), i.ToString()));
        }

        return step;
    }

    public static Input Sends(this NodeId from, Message message) => new Received(from, message);

    public static Input Votes(this NodeId from, NodeId candidate, int round = 1, Standing standing = Standing.Looking,
        int epoch = 0, Zxid last = default) =>
        from.Sends(Ballot(new(candidate, epoch, last), round, standing));

    /// <summary>A candidate with an id above 3 belongs to an ensemble of five.</summary>
    public static Notification Ballot(Vote vote, int round, Standing standing) => new(vote, round, standing)
    {
        CanVote = standing != Standing.Joining,
        Members = new(vote.Candidate.Value > 3 ? [One, Two, Three, new(4), new(5)] : [One, Two, Three]),
    };

    /// <summary>Builds the state of a server that is electing a leader, and is connected to the other two servers of
    /// its three-server ensemble.</summary>
    public static NodeState Looking(Peer peer, Durable? disk = null) =>
        peer.After(Peer.Recover(disk ?? Durable.New),
            new Started(), new Connected(One), new Connected(Two), new Connected(Three)).State;

    /// <summary>Creates a state in which server 3 has won the election, but has no followers yet.</summary>
    public static NodeState Leading(Peer three, Durable? disk = null)
    {
        var looking = Looking(three, disk);
        var vote = Ballot(looking.Vote, 1, Standing.Looking);
        return three.After(looking, One.Sends(vote), Two.Sends(vote)).State;
    }

    /// <summary>Creates a state in which server 3 leads epoch 1. Server 1 follows it, but server 2 hasn't joined
    /// yet.</summary>
    public static NodeState Established(Peer three) => three.After(
        Leading(three), One.Sends(new CEpoch(0)), new Persisted(1),
        One.Sends(new AckEpoch(true, 0, Zxid.Zero, [Zxid.Zero])), new Persisted(1),
        One.Sends(new AckNewLeader(1, Zxid.Zero))).State;

    /// <summary>Creates a state in which server 1 follows server 3 and waits for the NEWEPOCH message.</summary>
    public static NodeState AwaitsEpoch(Peer one, Durable? disk = null) =>
        one.After(Looking(one, disk),
            Three.Votes(Three, epoch: 9), Three.Votes(Three, 1, Standing.Leading, epoch: 9)).State;

    /// <summary>Builds a starting state for tests: server 1 has accepted epoch 9 from its leader, server 3, and waits
    /// for the leader's transactions.</summary>
    public static NodeState AwaitsHistory(Peer one, Durable? disk = null) =>
        one.After(AwaitsEpoch(one, disk), Three.Sends(new NewEpoch(9)), new Persisted(1)).State;

    /// <summary>Builds a starting state for tests: server 1 serves clients as a follower. Its leader is server 3, and
    /// the epoch is 9.</summary>
    public static NodeState Serving(Peer one) => one.After(
        AwaitsHistory(one), Three.Sends(new Diff(Zxid.Zero)), Three.Sends(new NewLeader(9, Zxid.Zero)),
        new Persisted(1), Three.Sends(new UpToDate(Zxid.Zero))).State;
}
