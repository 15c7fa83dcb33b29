using System.Runtime.CompilerServices;
using Reference.Zab;
using static Reference.Models.Compiled.Failover.__default;
using static Reference.Models.FailoverView;
using M = Reference.Models.Compiled.Failover;

namespace Reference.Models;

/// <summary>Checks each step of a ZAB server against its liveness obligations in spec/proofs/Failover.dfy. This class
/// translates the step for the model, and the translation itself isn't proved.</summary>
[Rule("ZAB-INV-30")]
internal static class FailoverJudge
{
    private static readonly ConditionalWeakTable<Peer, FailoverView> Views = [];

    public static Refusal? Refuses(Peer core, NodeState before, Input input, Step<NodeState, Effect> step)
    {
        if (!Judges(core.Settings, before, input)) return null;
        if (input is Connected again && before.Connected.Contains(again.Peer))
        {
            // A link that replaces an open one is two events for the model.
            var closed = core.Take(before, new Disconnected(again.Peer));
            return Refuses(core, before, new Disconnected(again.Peer), closed)
                ?? (closed.State.Connected.Contains(again.Peer) ? null
                    : Refuses(core, closed.State, input, core.Take(closed.State, input)));
        }

        var known = Views.GetValue(core, peer => new(peer, [peer.Settings.Self]));
        var view = known.Including(before).Including(step.State);
        if (view != known) Views.AddOrUpdate(core, view);
        var taken = new M.Step(view.Of(before), InputOf(view, before, input), view.Of(step.State),
            OutputsOf(view, before, step.Effects), ArmedBy(step.Effects), WrittenBy(step.Effects));
        if (JudgeServer(taken) is { is_Allowed: false } duty) return Guards.Describe(duty);
        for (var p = 0; p < view.Servers.Length; p++)
            if (JudgePeer(taken, p) is { is_Allowed: false } owed)
                return Guards.Describe(owed) with { What = $"what it does about server {view.Servers[p]}" };
        return null;
    }

    /// <summary>Whether the model has duties for this step. It knows no second ensemble (ZAB-RECONF-8), no older
    /// release that erases failures (ZAB-ELECT-12), and no restored disk (ZAB-VOTE-6). And a server must refuse a
    /// history that lacks what it has applied, which happens after a quorum has lost its data.</summary>
    public static bool Judges(PeerSettings settings, NodeState s, Input input) => input switch
    {
        _ when s.Durable.IsRestored => false,
        _ when s is { Phase: Phase.Discovery, Leading.Restored.IsEmpty: false } => false,
        Received { Message: CEpoch { IsRestored: true } } => false,
        Received { Message: Notification { CanVote: null } } when s.Failures > 0 => false,
        Received { Message: Notification { Members: { } theirs } } =>
            theirs.Founders.SetEquals(s.Durable.History.Members?.Founders ?? s.Durable.Founders ?? settings.Members),
        Received { Message: Trunc m } => m.To >= s.Delivered,
        Received { Message: Snap m } => m.Zxid >= (s.Leading is null ? s.Delivered : s.LastZxid),
        _ => input is not AlarmFired { Alarm: Alarm.Backoff },
    };

    /// <summary>Whether the theorem FailoverEnds holds for these settings, if a message, a write and the reopening of
    /// a link take less than the given milliseconds, and a history at most <c>transfer</c> more.</summary>
    public static bool Covers(AlarmTimes alarms, int voters, int observers, int message, int write, int reopen,
        int transfer = 0) =>
        AreRoomy(
            new M.Times(message, write, reopen, alarms.Of(Alarm.ElectionResend), alarms.Of(Alarm.ElectionSettles),
                alarms.Of(Alarm.Heartbeat), alarms.Of(Alarm.Discovery), alarms.Of(Alarm.LeaderSilent), transfer),
            alarms.MaxUnansweredVotes, voters, voters + observers);

    private static M._IInput InputOf(FailoverView view, NodeState s, Input input) => input switch
    {
        Received r when !s.Connected.Contains(r.From) => new M.Input_Other(),
        Received { Message: Notification m } r => new M.Input_Told(view.NumberOf(r.From), view.BallotOf(m)),
        // A follower owes its history only once, however often the request arrives.
        Received { Message: AckEpoch } when s.Following is { HasSentHistory: true } => new M.Input_Other(),
        Received r => new M.Input_Received(view.NumberOf(r.From), MessageOf(r.Message, s.Leading is not null)),
        Persisted p => new M.Input_Persisted(p.Count, LastAppended(s.Outstanding.Writes, p.Count)),
        Proposed { Txn.Members: null } => new M.Input_Proposed(),
        AlarmFired a => new M.Input_Fired(AlarmOf(a.Alarm)),
        Connected c when c.Peer != view.Self => new M.Input_Connected(view.NumberOf(c.Peer)),
        Disconnected d when s.Connected.Contains(d.Peer) => new M.Input_Disconnected(view.NumberOf(d.Peer)),
        Started => new M.Input_Started(),
        WriteOverdue => new M.Input_Overdue(),
        _ => new M.Input_Other(),
    };

    private static long LastAppended(Sequence<Write> writes, int count)
    {
        while (--count >= 0)
            if (writes[count] is Append append) return append.Zxid.Value;
        return 0;
    }

    private static Dafny.ISequence<M._IOutput> OutputsOf(FailoverView view, NodeState s, ImmutableArray<Effect> effects)
    {
        var outputs = new M._IOutput[view.Servers.Length];
        for (var p = 0; p < outputs.Length; p++)
        {
            (List<M._IBallot>? told, List<M._IMessage>? sent) = (null, null);
            var (closes, peer) = (false, view.Servers[p]);
            foreach (var effect in effects)
            {
                if (effect is Disconnect closed) closes |= closed.Peer == peer;
                else if (effect is SendSnapshot snap && snap.To == peer) (sent ??= []).Add(DataOf(s.Leading is null));
                else if (effect is not Send send || send.To != peer) continue;
                else if (send.Message is Notification vote) (told ??= []).Add(view.BallotOf(vote));
                else (sent ??= []).Add(MessageOf(send.Message, s.Leading is null));
            }
            outputs[p] = new M.Output(Row(told?.ToArray() ?? []), Row(sent?.ToArray() ?? []), closes);
        }
        return Row(outputs);
    }

    private static Dafny.ISequence<M._IAlarm> ArmedBy(ImmutableArray<Effect> effects) =>
        Row([.. effects.OfType<SetAlarm>().Select(set => AlarmOf(set.Alarm))]);

    private static Dafny.ISequence<long> WrittenBy(ImmutableArray<Effect> effects) =>
        Row([.. effects.OfType<Persist>().Select(persist => (persist.Write as Append)?.Zxid.Value ?? 0)]);

    /// <summary>A leader catches up with the messages of synchronization, which then go the other way.</summary>
    private static M._IMessage MessageOf(Message message, bool isToLeader) => message switch
    {
        Propose or NewLeader when isToLeader => new M.Message_Copy(isLast: message is NewLeader),
        AckEpoch when !isToLeader => new M.Message_Fetch(),
        Propose m => new M.Message_Propose(m.Zxid.Value),
        Ack m => new M.Message_Ack(m.Zxid.Value),
        Commit m => new M.Message_Commit(m.Zxid.Value),
        Ping => new M.Message_Ping(),
        Pong => new M.Message_Pong(),
        CEpoch m => new M.Message_CEpoch(m.AcceptedEpoch, m.HasVote),
        NewEpoch m => new M.Message_NewEpoch(m.Epoch),
        AckEpoch m => new M.Message_AckEpoch(m.Promised, new M.Vote(m.CurrentEpoch, m.LastZxid.Value, 0, 0)),
        NewLeader => new M.Message_NewLeader(),
        AckNewLeader => new M.Message_AckNewLeader(),
        UpToDate => new M.Message_UpToDate(),
        _ => DataOf(isToLeader),
    };

    private static M._IMessage DataOf(bool isToLeader) => isToLeader ? new M.Message_Copy(false) : new M.Message_Data();

    private static M._IAlarm AlarmOf(Alarm alarm) => alarm switch
    {
        Alarm.ElectionResend => new M.Alarm_Resend(),
        Alarm.ElectionSettles => new M.Alarm_Settles(),
        Alarm.Discovery => new M.Alarm_Discovery(),
        Alarm.Synchronization => new M.Alarm_Synchronization(),
        Alarm.Heartbeat => new M.Alarm_Heartbeat(),
        Alarm.QuorumCheck => new M.Alarm_QuorumCheck(),
        _ => new M.Alarm_LeaderSilent(),
    };
}
