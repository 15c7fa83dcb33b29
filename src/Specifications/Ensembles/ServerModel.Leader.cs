using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Specifies which messages a leader accepts from its followers, and when the leader steps down.</summary>
internal sealed partial class ServerModel
{
    /// <summary>Returns the last zxid that a follower has acknowledged, or 0 if it has acknowledged nothing. The result
    /// is also 0 while the follower is barred from voting because it has lost its data.</summary>
    public static long Acknowledged(Transcript dialog) =>
        MayVote(dialog) ? dialog.Latest<Ack>()?.Zxid.Value ?? dialog.Latest<AckNewLeader>()?.LastZxid.Value ?? 0 : 0;

    /// <summary>Returns whether the leader counts a follower towards a quorum. A follower that has lost its data
    /// doesn't count at first. Such a follower acknowledges transactions only after it has regained its right to vote,
    /// so the leader counts it from its first ACK message onwards (ZAB-VOTE-4).</summary>
    public static bool MayVote(Transcript dialog) => dialog.Latest<CEpoch>()!.HasVote || dialog.Has<Ack>();

    private IEnumerable<int> Followers(Func<Transcript, bool> matches) =>
        Term.Dialogs.Where(dialog => matches(dialog.Value)).Select(dialog => dialog.Key);

    /// <summary>Returns whether the leader expects this message from a follower. A message is unexpected if it is a
    /// duplicate, or arrives at the wrong stage of the protocol.</summary>
    private bool LeaderExpects(Transcript dialog, Message message) => message switch
    {
        CEpoch => !dialog.Has<CEpoch>(),
        AckEpoch => dialog.IsBetween<NewEpoch, AckEpoch>(),
        AckNewLeader m => dialog.IsBetween<NewLeader, AckNewLeader>() && m.Epoch == Term.Epoch,
        Ack m => dialog.Has<AckNewLeader>() && m.Zxid.Value > Acknowledged(dialog),
        Pong => dialog.Has<CEpoch>(),
        _ => false,
    };

    /// <summary>Returns whether a message shows that a follower is ahead of its leader (ZAB-DISC-3,
    /// ZAB-DISC-7).</summary>
    private bool DeposesLeader(int from, Message message) => message switch
    {
        CEpoch m => Term.Epoch != 0 && m.AcceptedEpoch > Term.Epoch,
        AckEpoch when !MayVote(DialogWith(from)) => false,
        AckEpoch m when m.CurrentEpoch == Memory.CurrentEpoch => m.LastZxid.Value > Log.Last,
        AckEpoch m => m.CurrentEpoch > Memory.CurrentEpoch,
        _ => false,
    };

    private void ReceiveFromFollower(int from, Message message)
    {
        Term = message switch
        {
            CEpoch m => Term with { ReportedEpochs = Term.ReportedEpochs.Add(m.AcceptedEpoch) },
            AckEpoch { Promised: true } => Term with { Promised = Term.Promised.Add(from) },
            AckNewLeader when MayVote(DialogWith(from)) => Term with { Synchronized = Term.Synchronized.Add(from) },
            _ => Term,
        };
        Term = Term with { Live = Term.Live.Add(from) };
        if (message is AckEpoch && IsEpochRefused()) EndTerm();
    }

    /// <summary>Returns whether a new leader must give up because too few servers have promised to join its epoch
    /// (ZAB-DISC-9). The leader first waits until a quorum has replied to NEWEPOCH. It then gives up if even the
    /// missing replies couldn't complete a quorum of promises. It expects replies only from connected followers that
    /// have the right to vote.</summary>
    private bool IsEpochRefused()
    {
        var voters = Followers(MayVote).ToLookup(follower => DialogWith(follower).Has<AckEpoch>());
        var (answered, awaited) = (voters[true], voters[false]);
        return IsQuorum([self, .. answered]) && !IsQuorum([self, .. Term.Promised, .. awaited]);
    }

    private void PingFollowers()
    {
        foreach (var follower in Term.Dialogs.Keys) Send(follower, new Ping());
        Require(new SetAlarm(Alarm.Heartbeat));
    }

    /// <summary>Makes the leader step down unless it has heard from a quorum since its previous quorum check
    /// (ZAB-BEAT-3).</summary>
    private void CheckQuorum()
    {
        if (IsQuorum([self, .. Followers(MayVote).Intersect(Term.Live)])) Require(new SetAlarm(Alarm.QuorumCheck));
        else EndTerm();
        Term = Term with { Live = [] };
    }
}
