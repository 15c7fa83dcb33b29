using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Generates messages for one server. The epochs, rounds and zxids in the messages are close to the server's
/// own, so that off-by-one errors show up.</summary>
internal sealed class RandomMessages(Dice dice, ObservedServer receiver, NodeId sender, EnsembleSetup setup)
{
    private const int Attempts = 16;

    private readonly NodeState _state = receiver.State;
    private readonly History _log = receiver.State.Durable.History;
    private readonly int _accepted = receiver.Written.AcceptedEpoch;

    public Message Any() => dice.AnyOf<Func<Message>>(Ballot, FromLeader, FromFollower, Heartbeat)();

    /// <summary>Returns a message that is in turn, although its content may be wrong.</summary>
    public Message InTurn(Func<Message, bool> suits) => Enumerable.Range(0, Attempts).Select(_ => ForRole())
        .FirstOrDefault(message => receiver.Links[sender].Allows(message, isSent: false) && suits(message))
        ?? Heartbeat();

    public Notification Ballot()
    {
        var standing = dice.OneIn(2) ? Standing.Looking : dice.AnyIn(Enum.GetValues<Standing>());
        var candidate = standing is Standing.Leading or Standing.Joining || dice.OneIn(2)
            ? sender
            : dice.AnyIn(setup.Members);
        var vote = new Vote(candidate, dice.NumberNear(_state.Vote.CurrentEpoch), dice.ZxidNear(_state.Vote.LastZxid));
        if (dice.OneIn(4)) vote = vote with { Failures = dice.NumberNear(_state.Failures) };
        if (standing == Standing.Looking && dice.OneIn(8)) vote = Vote.Blank(sender);
        return Ballot(vote, dice.NumberNear(_state.Round, min: 1), standing);
    }

    public Notification VoteFor(Vote vote) => Ballot(vote, _state.Round, Standing.Looking);

    private Message ForRole() =>
        _state.Leading is { CatchUp: not null, MostRecent: { } recent } ? Towards(recent)
        : _state.Leader == receiver.Self ? FromFollower()
        : _state.Leader is not null ? FromLeader()
        : !_state.HasVote || !setup.Members.Contains(receiver.Self) || dice.OneIn(4)
            ? BallotNaming(setup.Members.Remove(receiver.Self).Max)
        : Ballot(_state.Vote, _state.Round, _state.Vote.Candidate == sender ? Standing.Leading : Standing.Looking);

    private Message Heartbeat() => dice.OneIn(2) ? new Ping() : new Pong();

    private Notification BallotNaming(NodeId leader) => Ballot(_state.Vote with { Candidate = leader },
        dice.NumberNear(_state.Round, min: 1), sender == leader ? Standing.Leading : Standing.Following);

    /// <remarks>An observer that votes or leads is believed, since a reconfig may have made it a voter.</remarks>
    private Notification Ballot(Vote vote, int round, Standing standing) =>
        new(vote, round, setup.Members.Contains(sender) || standing == Standing.Following ? standing : Standing.Joining)
        {
            HasAcceptedEpoch = dice.OneIn(2),
            CanVote = standing is Standing.Looking or Standing.Leading || dice.OneIn(2),
            Members = new(setup.Members),
        };

    private Message FromLeader() => dice.Below(12) switch
    {
        0 => new NewEpoch(dice.NumberNear(_accepted, min: 1)),
        1 => new Diff(dice.ZxidNear(_log.Last)),
        2 => new Trunc(dice.ZxidNear(dice.ZxidIn(_log))),
        3 => new Snap(dice.ZxidNear(dice.AnyOf(_state.Delivered, NextZxid())), dice.Payload()),
        4 => new Snap(dice.ZxidIn(dice.Log(_accepted)), dice.Payload()),
        5 => new Propose(dice.ZxidNear(NextZxid()), dice.Payload()),
        6 => new NewLeader(_accepted, _log.Last),
        7 => new NewLeader(dice.NumberNear(_accepted), _log.Last),
        8 => new NewLeader(_accepted, dice.OneIn(2) ? dice.ZxidNear(_log.Last) : dice.ZxidIn(dice.Log(_accepted))),
        9 => new UpToDate(dice.ZxidIn(_log.TrimmedTo(_state.Delivered))),
        10 when dice.OneIn(3) => Report(dice.Log(_accepted)),
        _ => new Commit(dice.OneIn(4) ? new(_log.Last.Value + 1) : RecentZxid()),
    };

    /// <summary>Mostly returns the next part of the history that a leader has asked for.</summary>
    private Message Towards(Vote recent) =>
        dice.OneIn(4) ? FromLeader()
        : _state.Leading!.CatchUp == FollowerStage.Receiving ? new NewLeader(recent.CurrentEpoch, recent.LastZxid)
        : recent.LastZxid < _log.Last ? new Trunc(recent.LastZxid)
        : new Snap(recent.LastZxid, dice.Payload());

    private Message FromFollower() => dice.Below(4) switch
    {
        0 => new CEpoch(dice.NumberNear(dice.NumberNear(_accepted)))
        {
            HasVote = !dice.OneIn(_state.IsEstablished ? 2 : 5),
        },
        1 => Report(dice.OneIn(2) ? dice.Log(_accepted) : _log.TruncatedTo(RecentZxid())),
        2 => new AckNewLeader(dice.NumberNear(_state.Epoch),
            receiver.Links.GetValueOrDefault(sender) is { Turn: >= 5 } link ? link.Target : RecentZxid()),
        _ => new Ack(RecentZxid()),
    };

    /// <remarks>Only a server with a vote promises, and only an epoch that it hasn't entered.</remarks>
    private AckEpoch Report(History log)
    {
        var current = dice.NumberNear(_state.Durable.CurrentEpoch);
        var mayPromise = current < _accepted && receiver.Links.GetValueOrDefault(sender) is { HasVote: true };
        return new(mayPromise && !dice.OneIn(5), current, log.Last, log.EpochEnds());
    }

    /// <summary>Picks a zxid from the receiver's log, usually one that it hasn't applied yet.</summary>
    private Zxid RecentZxid() => dice.ZxidIn(dice.OneIn(4) ? _log : _log.TrimmedTo(_state.Delivered));

    private Zxid NextZxid() => _log.Last.Next(Math.Max(1, _accepted - dice.Below(2)));
}
