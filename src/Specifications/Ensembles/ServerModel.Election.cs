using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies how a server votes, and when it begins to lead or to follow (ZAB-ELECT).</summary>
internal sealed partial class ServerModel
{
    /// <summary>The latest election notification from each connected server.</summary>
    public ImmutableSortedDictionary<int, Notification> Ballots { get; private set; } =
        ImmutableSortedDictionary<int, Notification>.Empty;

    /// <summary>Whether this server has won a quorum of votes, but still waits for a better candidate.</summary>
    public bool WaitsForVotes { get; private set; }

    public int Round { get; private set; }

    public Vote Vote { get; private set; }

    public Standing Standing =>
        Leads ? Standing.Leading
        : Follows ? Standing.Following
        : Disk.MayVote ? Standing.Looking
        : Standing.Joining;

    private int Candidate => Vote.Candidate.Value;

    private Vote OwnVote => new(new(self), Memory.CurrentEpoch, new(Log.Last));

    /// <summary>The other servers that vote for this server in its present election round.</summary>
    private IEnumerable<int> Supporters => SendersOf(ElectsThisServer);

    private bool HasEnoughVotes => Disk.MayVote && Candidate == self && IsQuorum([self, .. Supporters]);

    /// <summary>Whether every server has reported that it has never accepted an epoch, which means that the ensemble is
    /// new (ZAB-VOTE-2).</summary>
    private bool IsEnsembleNew =>
        Memory.AcceptedEpoch == 0 && Others.SequenceEqual(SendersOf(ballot => !ballot.HasAcceptedEpoch));

    /// <summary>Returns a sort key for a vote. A better vote has a greater key (ZAB-ELECT-2).</summary>
    private static (int, long, int) Rank(Vote vote) => (vote.CurrentEpoch, vote.LastZxid.Value, vote.Candidate.Value);

    private static bool SeeksLeader(Notification ballot) => ballot.Standing is Standing.Looking or Standing.Joining;

    private bool ElectsThisServer(Notification ballot) =>
        ballot.Vote.Candidate.Value == self && ballot.Round == Round && ballot.Standing != Standing.Joining;

    /// <summary>Returns whether this server may vote for the given server (ZAB-ELECT-7).</summary>
    private bool IsEligible(int server) =>
        server == self || (Links.Contains(server) && Ballots.GetValueOrDefault(server)?.Standing != Standing.Joining);

    /// <summary>Returns whether a vote for this server exaggerates how up to date the server's log is (ZAB-ELECT-7).
    /// This can happen if the server has lost transactions in a crash. Returns false for a vote from an earlier
    /// election round.</summary>
    private bool OverstatesHistory(Notification ballot) =>
        ballot.Round >= Round && ballot.Vote.Candidate.Value == self && Rank(ballot.Vote).CompareTo(Rank(OwnVote)) > 0;

    private IEnumerable<int> SendersOf(Func<Notification, bool> matches) =>
        Ballots.Where(ballot => matches(ballot.Value)).Select(ballot => ballot.Key);

    /// <summary>Decides how this server must react to a received vote (ZAB-ELECT-8, ZAB-ELECT-9). A follower stops
    /// following if the vote shows that its leader no longer leads. A leader steps down if it no longer has a
    /// quorum.</summary>
    private Reaction ReactionToVote(int from, Notification ballot)
    {
        if (from == Term.Leader) return ballot.Standing == Standing.Leading ? Reaction.Ignore : Reaction.EndTerm;
        if (!Leads) return Reaction.Accept;
        var supporters = ElectsThisServer(ballot) ? Supporters.Append(from) : Supporters.Except([from]);
        return AcceptUnless(!IsQuorum([self, .. supporters, .. Followers(MayVote)]));
    }

    private void ReceiveVote(int from, Notification ballot)
    {
        Ballots = Ballots.SetItem(from, ballot);
        if (!IsElecting && SeeksLeader(ballot)) SendVote([from]);
        else if (Standing == Standing.Looking && OverstatesHistory(ballot)) BeginRound(ballot.Round + 1);
        else if (IsElecting && !IsEligible(Candidate)) BeginRound(Round + 1);
        else if (Standing == Standing.Looking && ballot.Standing == Standing.Looking) CompareVotes(from, ballot);
    }

    /// <summary>Handles another server's vote in a leader election, and switches to that vote if it is better
    /// (ZAB-ELECT-4). Votes are compared by election round, then epoch, then zxid, then server id, and the higher value
    /// wins. The method skips ineligible candidates, such as one that this server has no connection to.</summary>
    private void CompareVotes(int from, Notification ballot)
    {
        (int Round, Vote Vote) received = (ballot.Round, ballot.Vote);
        (int Round, Vote Vote)[] choices = [(Round, Vote), (ballot.Round, OwnVote), received];
        var best = choices.Where(choice => IsEligible(choice.Vote.Candidate.Value)).MaxBy(Key);
        if (best != (Round, Vote))
        {
            CastVote(best.Round, best.Vote);
            SendVote(Links);
        }
        else if (Key(received).CompareTo(Key(best)) < 0) SendVote([from]);

        static (int, (int, long, int)) Key((int Round, Vote Vote) choice) => (choice.Round, Rank(choice.Vote));
    }

    private void DoElectionDuties()
    {
        if (PendingWrites.Contains(new GainVote())) return;    // ZAB-VOTE-1
        if (Ballots.Values.FirstOrDefault(ComesFromLeaderWithQuorum) is { } leader)
        {
            CastVote(leader.Round, leader.Vote);
            BeginTerm(Candidate);
        }
        else if (SendersOf(ComesFromWinnerOfRound).Contains(Candidate)) BeginTerm(Candidate);
        else if (HasEnoughVotes && Links.Where(IsEligible).SequenceEqual(Supporters)) BeginTerm(self);
        else if (HasEnoughVotes && !WaitsForVotes) WaitForVotes();
        else if (!Memory.MayVote && IsEnsembleNew) Store(new GainVote());
    }

    private bool ComesFromLeaderWithQuorum(Notification ballot) => ballot.Standing == Standing.Leading
        && IsQuorum(SendersOf(other => !SeeksLeader(other) && other.Vote.Candidate == ballot.Vote.Candidate));

    private bool ComesFromWinnerOfRound(Notification ballot) =>
        ballot.Standing == Standing.Leading && ballot.Round == Round;

    private void WaitForVotes()
    {
        WaitsForVotes = true;
        Require(new SetAlarm(Alarm.ElectionSettles));
    }

    private void StopWaitingForVotes()
    {
        WaitsForVotes = false;
        if (HasEnoughVotes) BeginTerm(self);
    }

    /// <summary>Discards the votes that this server received in an election. If this server has won but hasn't chosen
    /// its new epoch yet, it keeps its supporters' votes (ZAB-ELECT-9).</summary>
    private void ForgetVotes() => Ballots = Leads && Term.Epoch == 0
        ? Ballots.RemoveRange(SendersOf(ballot => !ElectsThisServer(ballot)))
        : Ballots.Clear();

    private void BeginRound(int round)
    {
        CastVote(round, OwnVote);
        RepeatVote();
    }

    private void CastVote(int round, Vote vote) => (Round, Vote, WaitsForVotes) = (round, vote, false);

    private void RepeatVote()
    {
        SendVote(Links);
        Require(new SetAlarm(Alarm.ElectionResend));
    }

    /// <summary>Sends this server's vote and role to the given servers.</summary>
    private void SendVote(ImmutableArray<int> peers)
    {
        var ballot = new Notification(Vote, Round, Standing) { HasAcceptedEpoch = Memory.AcceptedEpoch != 0 };
        foreach (var peer in peers) Send(peer, ballot);
    }
}
