using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>The properties of elections, in terms of the ranking of candidates.</summary>
[Rule("ZAB-INV-27"), Rule("ZAB-INV-28"), Rule("ZAB-LIVE-4")]
internal sealed partial class ObservedServer
{
    private static readonly Requirement
        Truthful = new("ZAB-INV-27", "a server votes for itself with its true history, or for a better, eligible "
            + "candidate of whom it has heard in this round"),
        Final = new("ZAB-INV-27", "a server takes back a vote, or votes with another history, only in a later round"),
        Elected = new("ZAB-INV-28", "a server leads only while a quorum supports it, and waits for the other voters"),
        Convinced = new("ZAB-INV-28", "a server follows only one that says it leads, and has its vote or a quorum"),
        Spreads = new("ZAB-LIVE-4", "a server tells its peers at once about its vote, or about a better one"),
        Climbs = new("ZAB-LIVE-4", "a voter moves up to every later round, and to every better, eligible candidate"),
        Decides = new("ZAB-LIVE-4", "a server leads once all connected voters, a quorum, support it, and follows once "
            + "its candidate leads");

    /// <summary>Whether this server and all others have said that they never accepted an epoch.</summary>
    private bool IsNew => Written.AcceptedEpoch == 0
        && Links.Values.Count(link => link.IsMember && link.Heard?.HasAcceptedEpoch == false)
            == setup.Members.Count - 1;

    /// <summary>An observer without a leader must say that it can't be elected.</summary>
    private Standing Stands => State.Leader is null && !IsMember(Self) ? Standing.Joining : State.Standing;

    private bool CouldLead => Stands == Standing.Looking && State.Vote.Candidate == Self
        && IsQuorumWith(link => Supports(link.News)) && !_alarms.Any(set => set.Alarm == Alarm.QuorumCheck);

    private static bool IsBelow(int round, Vote vote, int otherRound, Vote other) =>
        (round, vote.CurrentEpoch, vote.LastZxid.Value, vote.Candidate.Value)
            .CompareTo((otherRound, other.CurrentEpoch, other.LastZxid.Value, other.Candidate.Value)) < 0;

    private bool IsEligible(NodeId server) =>
        server == Self || Links.TryGetValue(server, out var link) && link.News?.Standing != Standing.Joining;

    private bool Supports(Notification? m) =>
        m is { Standing: not Standing.Joining } && (m.Vote.Candidate, m.Round) == (Self, State.Round);

    private bool AllVotersSupport(Func<Dialog, Notification?> ballot) =>
        Links.Values.Where(link => link.IsMember).Select(ballot)
            .All(m => Supports(m) || m?.Standing == Standing.Joining);

    private void CheckElection()
    {
        var (before, round, vote) = (Last.Before, State.Round, State.Vote);
        var heard = (Last.Input as Received)?.Message as Notification;
        Require(Spreads, Links.Values.All(link => link.Follows
            || (link.Said?.Vote, link.Said?.Round, link.Said?.Standing) == (vote, round, Stands)));
        if (HasJoined) CheckMandate(State.Leader!.Value, heard);
        if (heard is not null && Last.Input is Received r && Links.ContainsKey(r.From)) CheckAnswer(r.From, heard);
        if (State.Leader is not null) return;

        var own = new Vote(Self, Written.CurrentEpoch, Log.Last);
        var isKnown = (vote, round) == (before.Vote, before.Round) || (vote, round) == (heard?.Vote, heard?.Round);
        var isBetter = vote.Candidate != Self && IsEligible(vote.Candidate) && IsBelow(round, own, round, vote);
        Require(Truthful, vote == own || HasVote && isKnown && isBetter);
        Require(Final, !HasLeft ? !IsBelow(round, vote, before.Round, before.Vote)
            : round > before.Round || round == before.Round && before.Epoch == 0);
        Require(Stays, round == before.Round || HasLeft || Last.Input is Started or Connected
            || heard?.Round == round || heard?.Vote.Candidate == Self || !IsEligible(before.Vote.Candidate));
        var claim = Links.GetValueOrDefault(vote.Candidate)?.News;
        Require(Decides, !(CouldLead && AllVotersSupport(link => link.News))
            && (claim?.Standing, claim?.Round) != (Standing.Leading, round));
    }

    private void CheckAnswer(NodeId from, Notification heard)
    {
        var compares = IsMember(from) && Stands == Standing.Looking && heard.Standing == Standing.Looking;
        Require(Climbs, !compares || HasLeft || !IsBelow(State.Round, State.Vote, heard.Round, heard.Vote)
            || State.Round == heard.Round && !IsEligible(heard.Vote.Candidate));
        Require(Elected, State.Leader != Self || !IsMember(from)
            || IsQuorumWith(link => link.Votes || Supports(link.Heard)));
        var needsNews = compares ? IsBelow(heard.Round, heard.Vote, State.Round, State.Vote)
            : heard.Standing is Standing.Looking or Standing.Joining && State.Leader is not null;
        Require(Spreads, !needsNews || Last.Step.Effects.Any(effect => effect is Send sent && sent.To == from));
    }

    private void CheckMandate(NodeId leader, Notification? heard)
    {
        if (leader == Self)
        {
            // A link that replaces another may bring a voter just after the decision.
            var hasWaited = Last.Input is AlarmFired or Connected || AllVotersSupport(link => link.Heard);
            Require(Elected, HasVote && IsQuorumWith(link => Supports(link.Heard)) && hasWaited);
            return;
        }
        var hasItsVote = (Last.Before.Vote.Candidate, Last.Before.Round) == (leader, State.Round)
            || heard?.Standing == Standing.Looking && (heard.Vote.Candidate, heard.Round) == (leader, State.Round);
        var witnesses = Links.Values.Count(link =>
            link.IsMember && link.Heard is { Standing: not Standing.Looking } m && m.Vote.Candidate == leader);
        Require(Convinced, Links.GetValueOrDefault(leader)?.Heard is { Standing: Standing.Leading } claim
            && (hasItsVote && claim.Round == State.Round || 2 * witnesses > setup.Members.Count));
    }
}
