using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks a server's votes and decisions in leader election against the ranking of candidates.</summary>
[Rule("ZAB-INV-27"), Rule("ZAB-INV-28"), Rule("ZAB-LIVE-4")]
internal sealed partial class ObservedServer
{
    private static readonly Requirement
        Truthful = new("ZAB-INV-27", "a server votes for nobody, for a peer as that votes for itself, or for itself "
            + "with its true history and links to a quorum"),
        Elected = new("ZAB-INV-28", "a server leads only while a quorum supports it, and waits for the other voters"),
        Convinced = new("ZAB-INV-28", "a server follows only one that says it leads"),
        Spreads = new("ZAB-LIVE-4", "a server tells its peers at once about its vote, in a round that they count"),
        Climbs = new("ZAB-LIVE-4", "a voter knows no better candidate than the one for which it votes"),
        Decides = new("ZAB-LIVE-4", "a server leads once all connected voters, a quorum, support it, and follows once "
            + "a peer leads");

    /// <summary>Whether this server and all others have said that they never accepted an epoch.</summary>
    private bool IsNew => Written.AcceptedEpoch == 0
        && Links.Values.Count(link => link.IsMember && link.Heard?.HasAcceptedEpoch == false)
            == setup.Members.Count - 1;

    /// <summary>The state that the server must announce in elections. An observer without a leader announces
    /// <c>Joining</c>, so that nobody votes for it.</summary>
    private Standing Stands => State.Leader is null && !IsMember(Self) ? Standing.Joining : State.Standing;

    private Vote OwnVote => new(Self, Written.CurrentEpoch, Log.Last) { Failures = State.Failures };

    private bool IsCandidate => Stands == Standing.Looking && State.Vote == OwnVote;

    private bool CouldLead => IsCandidate && IsQuorumWith(Supports);

    private bool AllVotersSupport =>
        Links.Values.All(link => !link.IsMember || Supports(link) || link.Heard?.Standing == Standing.Joining);

    private static (bool, int, int, Zxid, NodeId) RankOf(Vote vote) =>
        (!vote.IsBlank, -vote.Failures, vote.CurrentEpoch, vote.LastZxid, vote.Candidate);

    private static bool VotesFor(Vote vote, Dialog link) =>
        (link.Heard?.Standing, link.Heard?.Vote) == (Standing.Looking, vote);

    private bool Supports(Dialog link) => VotesFor(State.Vote, link);

    private IEnumerable<Vote> VotesForThemselves(Standing standing) => Links
        .Where(link => link.Value.Heard is { } m && (m.Standing, m.Vote.Candidate) == (standing, link.Key))
        .Select(link => link.Value.Heard!.Vote);

    private void CheckElection()
    {
        Require(Spreads, Links.Values.All(link => link.Follows || link.Said?.CanVote == HasVote));
        Require(Spreads, Links.Values.All(l => l.Follows || (l.Said?.Vote, l.Said?.Standing) == (State.Vote, Stands)));
        if (HasJoined) CheckMandate();
        if (Last.Input is Received { Message: Notification m } r && Links.ContainsKey(r.From)) CheckAnswer(r.From, m);
        if (State.Leader is not null) return;

        Require(Decides, !(CouldLead && AllVotersSupport && !_isBackingOff)
            && (HasVote != Written.HasVote || !VotesForThemselves(Standing.Leading).Any()));
        if (Stands != Standing.Looking) return;

        var candidates = VotesForThemselves(Standing.Looking);
        if (IsQuorumOf(MayVote)) candidates = candidates.Append(OwnVote);
        Require(Truthful, State.Vote.IsBlank ? State.Vote.Candidate == Self : candidates.Contains(State.Vote));
        Require(Climbs, candidates.All(vote => vote.IsBlank || RankOf(vote).CompareTo(RankOf(State.Vote)) <= 0));
    }

    private void CheckAnswer(NodeId from, Notification heard)
    {
        Require(Elected, State.Leader != Self || IsQuorumWith(link => link.Votes || Supports(link)));
        if (HasLeft || HasJoined || heard.Standing is not (Standing.Looking or Standing.Joining)) return;

        var isOverrated = heard.Vote.Candidate == Self
            && RankOf(heard.Vote with { Failures = State.Failures }).CompareTo(RankOf(OwnVote)) > 0;
        var round = Links[from].Said!.Round;
        var asksAgain = Links[from].HeardBefore is { } last
            && (last.Round != heard.Round || (last.Vote, last.Standing) == (heard.Vote, heard.Standing));
        Require(Spreads, State.Leader is not null
            ? !asksAgain || (Sent.Any(sent => sent.To == from) && round == heard.Round)
            : (Stands, heard.Standing) != (Standing.Looking, Standing.Looking)
                || round >= heard.Round + (isOverrated ? 1 : 0));
    }

    private void CheckMandate()
    {
        // A server may lead without waiting if it isn't backing off and all voters support it. On a connect, skip
        // the second condition: the new voter may have been added just after the decision.
        var mayBeQuick = !_isBackingOff && (Last.Input is Connected || AllVotersSupport);
        if (State.Leader != Self) Require(Convinced, VotesForThemselves(Standing.Leading).Contains(State.Vote));
        else Require(Elected, HasVote && IsQuorumWith(Supports) && (mayBeQuick || Last.Input is AlarmFired));
    }
}
