using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Generates messages for one server. The epochs, rounds and zxids in the messages are close to the server's
/// own, so that off-by-one errors show up.</summary>
internal sealed class RandomMessages(Dice dice, ServerModel receiver, int sender)
{
    private const int Attempts = 16;

    private LogModel Log => receiver.Log;

    private int AcceptedEpoch => receiver.Memory.AcceptedEpoch;

    /// <summary>Returns a random message of any kind. The message may be one that the receiver doesn't expect in its
    /// current role.</summary>
    public Message Any() => dice.AnyOf<Func<Message>>(Ballot, FromLeader, FromFollower, Heartbeat)();

    /// <summary>Generates random messages until it finds one to which the receiving server should react in the given
    /// way, for example by ignoring it. Gives up after a few attempts, and returns a heartbeat.</summary>
    public Message Causing(Reaction reaction) => Enumerable.Range(0, Attempts).Select(_ => ForRole())
        .FirstOrDefault(message => receiver.ReactionTo(sender, message) == reaction) ?? Heartbeat();

    public Notification Ballot()
    {
        var standing = dice.OneIn(2) ? Standing.Looking : dice.AnyIn(Enum.GetValues<Standing>());
        var candidate = standing is Standing.Leading or Standing.Joining ? sender : dice.AnyIn(receiver.Setup.Members);
        var (_, epoch, zxid) = receiver.Vote;
        var vote = new Vote(new(candidate), dice.NumberNear(epoch), dice.ZxidNear(zxid.Value));
        return Ballot(vote, dice.NumberNear(receiver.Round, min: 1), standing);
    }

    private Message ForRole() =>
        receiver.Leads ? FromFollower()
        : receiver.Follows ? FromLeader()
        : receiver.Disk.MayVote && !dice.OneIn(4) ? MatchingBallot()
        : BallotNamingLeader();

    private Message Heartbeat() => dice.OneIn(2) ? new Ping() : new Pong();

    /// <summary>Returns an election message with the same vote that the receiving server currently holds.</summary>
    private Notification MatchingBallot() => Ballot(receiver.Vote, receiver.Round,
        receiver.Vote.Candidate.Value == sender ? Standing.Leading : Standing.Looking);

    /// <summary>Returns an election message in which the sender claims to be the leader, or to follow a leader. The
    /// claimed leader is never the server under test.</summary>
    private Notification BallotNamingLeader()
    {
        var leader = receiver.Others.Last();
        return Ballot(receiver.Vote with { Candidate = new(leader) }, dice.NumberNear(receiver.Round, min: 1),
            sender == leader ? Standing.Leading : Standing.Following);
    }

    private Notification Ballot(Vote vote, int round, Standing standing) =>
        new(vote, round, standing) { HasAcceptedEpoch = dice.OneIn(2) };

    private Message FromLeader() => dice.AnyOf<Func<Message>>(
        () => new NewEpoch(dice.NumberNear(AcceptedEpoch, min: 1)),
        () => new Diff(dice.ZxidNear(Log.Last)),
        () => new Trunc(dice.ZxidNear(dice.ZxidIn(Log).Value)),
        () => new Snap(dice.ZxidNear(dice.AnyOf(receiver.Applied, NextZxid())), dice.Payload()),
        () => new Snap(ZxidOfAnotherLog(), dice.Payload()),
        () => new Propose(dice.ZxidNear(NextZxid()), dice.Payload()),
        () => new NewLeader(AcceptedEpoch, new(Log.Last)),
        () => new NewLeader(dice.NumberNear(AcceptedEpoch), new(Log.Last)),
        () => new NewLeader(AcceptedEpoch, dice.AnyOf(dice.ZxidNear(Log.Last), ZxidOfAnotherLog())),
        () => new UpToDate(dice.ZxidIn(Log.After(receiver.Applied))),
        () => new Commit(dice.OneIn(4) ? new(Log.Last + 1) : RecentZxid()))();

    private Message FromFollower() => dice.AnyOf<Func<Message>>(
        () => new CEpoch(dice.NumberNear(AcceptedEpoch)) { HasVote = !dice.OneIn(5) },
        AnyAckEpoch,
        () => new AckNewLeader(dice.NumberNear(receiver.Term.Epoch),
            receiver.DialogWith(sender).Latest<NewLeader>()?.LastZxid ?? RecentZxid()),
        () => new Ack(RecentZxid()))();

    private AckEpoch AnyAckEpoch()
    {
        var log = dice.OneIn(2) ? dice.Log(AcceptedEpoch) : Log.UpTo(RecentZxid().Value);
        return new(!dice.OneIn(5), dice.NumberNear(receiver.Memory.CurrentEpoch), new(log.Last), log.EpochEnds);
    }

    /// <summary>Picks a random zxid from the log of the server under test. Usually, the server hasn't applied the
    /// transaction with this zxid yet.</summary>
    private Zxid RecentZxid() => dice.ZxidIn(dice.OneIn(4) ? Log : Log.After(receiver.Applied));

    private Zxid ZxidOfAnotherLog() => dice.ZxidIn(dice.Log(AcceptedEpoch));

    /// <summary>Returns a zxid that could come next in the log of the server under test.</summary>
    private long NextZxid() => Zxids.Next(Log.Last, Math.Max(1, AcceptedEpoch - dice.Below(2)));
}
