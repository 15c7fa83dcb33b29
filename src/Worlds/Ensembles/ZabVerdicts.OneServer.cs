using Reference.Checking;
using Reference.Zab;
using static Reference.Worlds.Ensembles.ZabText;

namespace Reference.Worlds.Ensembles;

/// <summary>Explains violations of the ZAB invariants that concern a single server.</summary>
internal sealed partial class ZabVerdicts
{
    private Verdict GapInHistory()
    {
        var zxids = After.Durable.History.Entries.Select(entry => entry.Zxid);
        var (last, next) = zxids.Prepend(After.Durable.History.Base).Zip(zxids)
            .First(pair => !pair.First.IsFollowedBy(pair.Second));
        return new("A server's history is out of order.",
            new("A history must list its transactions in order, without a gap."),
            AtNode($"Yet server {Node} has {next} {(last == Zxid.Zero ? "first" : $"directly after {last}")}.",
                block: $"{next}"));
    }

    private Verdict EpochWithoutPromise() => new("A server enters an epoch before it saves its promise.",
        AtNode($"Server {Node} writes epoch {After.Durable.CurrentEpoch} to disk.",
            block: Epoch(After.Durable.CurrentEpoch)),
        AtNode($"Yet the last promise on its disk is for epoch {After.SyncedAcceptedEpoch}.",
            "After a crash, the two numbers on the disk can contradict each other."));

    private Verdict PositionsOutOfOrder()
    {
        const string Headline = "A server loses track of the committed transactions.";
        var committed = AtNode($"Server {Node} counts {UpTo(After.Committed)} as committed.");
        var applied = AtNode($"Yet it has applied {UpTo(After.Delivered)}.");
        if (After.Committed > After.LastZxid)
            return new(Headline, committed, AtNode($"Yet it has {UpTo(After.LastZxid)}.", block: $"{After.Committed}"));
        return After.Delivered > After.Committed
            ? new(Headline, committed, applied)
            : new(Headline, AtNode($"Server {Node} has a snapshot of {UpTo(After.Durable.History.Base)}."), applied);
    }

    public Verdict Refused(ZabSetup setup) => Nodes.Objection.Explain(
        setup.Refuses(Node.Value - 1, Before, Input, seen.Latest!.Value.Step, servers[Node.Value - 1].Synced)!,
        "Server", Node.Value, Input);

    private Verdict ServesWithoutEpoch() => new("A server works in an epoch that it hasn't saved.",
        AtNode($"Server {Node} serves clients in epoch {After.Epoch}."),
        AtNode($"Yet its disk has epoch {After.SyncedCurrentEpoch}.", block: Epoch(After.SyncedCurrentEpoch)));

    private Verdict UnclearRole() => new("A server has no clear role.",
        AtNode($"Server {Node} {(After.Phase == Phase.Election ? "is in an election" : "has finished its election")}."),
        AtNode(After switch
        {
            { Leading: null, Following: null } => "Yet it neither leads nor follows.",
            { Leading: null } => "Yet it still follows a leader.",
            { Following: null } => "Yet it still leads.",
            _ => "Yet it both leads and follows.",
        }));

    private Verdict GoesBack()
    {
        var (old, now) = (Before.Durable, After.Durable);
        if (old.AcceptedEpoch > now.AcceptedEpoch)
            return Back($"promised epoch {old.AcceptedEpoch}", Epoch(now.AcceptedEpoch));
        if (old.CurrentEpoch > now.CurrentEpoch)
            return Back($"entered epoch {old.CurrentEpoch}", Epoch(now.CurrentEpoch));
        if (Before.Committed > After.Committed)
            return Back($"committed {UpTo(Before.Committed)}", UpTo(After.Committed));
        var kept = Before.Delivered > After.Delivered ? After.Delivered : After.LastZxid;
        return Back($"applied {UpTo(Before.Delivered)}", UpTo(kept));

        Verdict Back(string done, string earlier) => new("A server takes back a final decision.",
            AtNode($"Server {Node} had {done}."), AtNode($"Yet it now goes back to {earlier}."));
    }

    private Verdict FollowsNoLeader() => new("A server follows a leader that may not exist.",
        AtNode($"Server {Node} joins server {After.Vote.Candidate}."),
        new($"Yet it hasn't heard server {After.Vote.Candidate} say that it leads.",
            "The votes of other servers can be out of date.", After.Vote.Candidate.Value));

    private Verdict MissedProposal() => new("A follower misses a transaction.",
        AtNode($"Server {Node} has {UpTo(Before.LastZxid)}.", "Its leader must send it every transaction, in order."),
        new($"Yet the leader's next message is {ZabText.Of(((Received)Input).Message)}.",
            "The connection has lost no message, so the leader has made a mistake.", Before.Vote.Candidate.Value));

    private Verdict LeadsAlone() => new("A leader continues without a majority.",
        AtNode($"Server {Node} still leads epoch {After.Epoch}.", "Its clients wait for it to commit their requests."),
        new("Yet too few followers answer it.",
            "Since its last check, it has heard from "
                + $"{Servers(Before.Leading!.Learners.Where(l => l.WasHeardFrom).Select(l => l.Id))}. {Majority}"));

    private Verdict TimeoutRestarted() => new("A follower can wait forever for a dead leader.",
        AtNode($"Server {Node} restarts the timeout for its leader.", "Only a message from its leader may do this."),
        Input is Received r
            ? new($"Yet the message came from server {r.From}.", "", r.From.Value)
            : new("Yet no message has arrived."));

    private Verdict ObserverCounts() => new("An observer takes part in a decision.",
        new("An observer may only follow what the voters decide."),
        AtNode(Input is Received r && seen.Members.Contains(Node)
            ? $"Yet server {Node} acts on {ZabText.Of(r.Message)} from server {r.From}."
            : $"Yet server {Node} acts as a voter."));

    private Verdict ProposesInWrongEpoch() => new("A server proposes in an epoch that it doesn't lead.",
        AtNode($"Server {Node} {Status(Before)}."),
        AtNode($"Yet it proposes transaction {After.LastZxid}.",
            $"Only the leader of epoch {After.LastZxid.Epoch} may use this number.", $"{After.LastZxid}"));
}
