using System.Numerics;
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
        if (!Judges(core.Settings, before, input, step.State)) return null;
        if (input is Connected again && before.Connected.Contains(again.Peer))
        {
            // A link that replaces an open one is two events for the model.
            var closed = core.Take(before, new Disconnected(again.Peer));
            return Refuses(core, before, new Disconnected(again.Peer), closed)
                ?? (closed.State.Connected.Contains(again.Peer) ? null
                    : Refuses(core, closed.State, input, core.Take(closed.State, input)));
        }

        var view = Views.GetValue(core, peer => new(peer.Settings));
        var taken = new M.Step(view.Of(before), InputOf(view, before, input), view.Of(step.State),
            OutputsOf(view, step.Effects), ArmedBy(step), WrittenBy(step.Effects));
        if (JudgeServer(taken) is { is_Allowed: false } duty) return Guards.Describe(duty);
        for (var p = 0; p < view.Voters.Length; p++)
            if (JudgePeer(taken, p) is { is_Allowed: false } owed)
                return Guards.Describe(owed) with { What = $"what it does about server {view.Voters[p]}" };
        return null;
    }

    /// <summary>The model has only voters.</summary>
    private static bool HasDuties(PeerSettings settings) => settings.Members.Contains(settings.Self);

    /// <summary>The model's voters never change. So it judges a server only while that server knows of no other
    /// members, and has no link to a server that might become one.</summary>
    private static bool MeetsOtherMembers(PeerSettings settings, NodeState before, Input input, NodeState after)
    {
        return !IsAmongVoters(before) || !IsAmongVoters(after) || before.FixedPeers != after.FixedPeers
            || input is Proposed { Txn.Members: not null }
            || (input is Received { Message: Notification m } && Differs(m));

        bool IsAmongVoters(NodeState s) => s.Durable is { Founders: null, History.Members: null }
            && s.Connected.All(settings.Members.Contains) && !s.Ballots.Values.Any(Differs);

        bool Differs(Notification ballot) =>
            ballot.Members is { } theirs && (theirs.At != Zxid.Zero || !theirs.Voters.SetEquals(settings.Members));
    }

    /// <summary>Any server that doesn't back off can begin its next round's term in the step that ends one. And a
    /// follower must refuse a leader that lacks what it has applied, which happens after a quorum has lost its data.
    /// </summary>
    private static bool IsOutsideTheModel(NodeState before, Input input, NodeState after) => input switch
    {
        Received { Message: Notification m } => before.Leading is not null && after.Leading is not null
            && m.Round > before.Round && after.Round >= m.Round && !after.IsBackingOff,
        Received { Message: Trunc m } => m.To < before.Delivered,
        Received { Message: Snap m } => m.Zxid < before.Delivered,
        _ => false,
    };

    /// <summary>Whether the model has duties for this step.</summary>
    public static bool Judges(PeerSettings settings, NodeState before, Input input, NodeState after) =>
        HasDuties(settings) && !IsOutsideTheModel(before, input, after)
        && !MeetsOtherMembers(settings, before, input, after);

    private static M._IInput InputOf(FailoverView view, NodeState s, Input input) => input switch
    {
        Received r when !view.IsVoter(r.From) || !s.Connected.Contains(r.From) => new M.Input_Other(),
        Received { Message: Notification m } r => new M.Input_Told(view.NumberOf(r.From), view.BallotOf(m)),
        Received r => new M.Input_Received(view.NumberOf(r.From), MessageOf(r.Message)),
        Persisted p => new M.Input_Persisted(p.Count, LastAppended(s.Outstanding.Writes, p.Count)),
        Proposed => new M.Input_Proposed(),
        AlarmFired a => new M.Input_Fired(AlarmOf(a.Alarm, s)),
        Connected c when view.IsVoter(c.Peer) && c.Peer != view.Self => new M.Input_Connected(view.NumberOf(c.Peer)),
        Disconnected d when view.IsVoter(d.Peer) && s.Connected.Contains(d.Peer) =>
            new M.Input_Disconnected(view.NumberOf(d.Peer)),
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

    private static Dafny.ISequence<M._IOutput> OutputsOf(FailoverView view, ImmutableArray<Effect> effects)
    {
        var outputs = new M._IOutput[view.Voters.Length];
        for (var p = 0; p < outputs.Length; p++)
        {
            (List<M._IBallot>? told, List<M._IMessage>? sent) = (null, null);
            var (closes, peer) = (false, view.Voters[p]);
            foreach (var effect in effects)
            {
                if (effect is Disconnect closed) closes |= closed.Peer == peer;
                else if (effect is not Send send || send.To != peer) continue;
                else if (send.Message is Notification vote) (told ??= []).Add(view.BallotOf(vote));
                else (sent ??= []).Add(MessageOf(send.Message));
            }
            outputs[p] = new M.Output(Row(told?.ToArray() ?? []), Row(sent?.ToArray() ?? []), closes);
        }
        return Row(outputs);
    }

    private static Dafny.ISequence<M._IAlarm> ArmedBy(Step<NodeState, Effect> step) =>
        Row([.. step.Effects.OfType<SetAlarm>().Select(set => AlarmOf(set.Alarm, step.State))]);

    private static Dafny.ISequence<long> WrittenBy(ImmutableArray<Effect> effects) =>
        Row([.. effects.OfType<Persist>().Select(persist => (persist.Write as Append)?.Zxid.Value ?? 0)]);

    private static M._IMessage MessageOf(Message message) => message switch
    {
        Propose m => new M.Message_Propose(m.Zxid.Value),
        Ack m => new M.Message_Ack(m.Zxid.Value),
        Commit m => new M.Message_Commit(m.Zxid.Value),
        Ping => new M.Message_Ping(),
        Pong => new M.Message_Pong(),
        CEpoch m => new M.Message_CEpoch(m.AcceptedEpoch, m.HasVote),
        NewEpoch m => new M.Message_NewEpoch(m.Epoch),
        AckEpoch m => new M.Message_AckEpoch(m.Promised, new M.Vote(m.CurrentEpoch, m.LastZxid.Value, BigInteger.Zero)),
        NewLeader => new M.Message_NewLeader(),
        AckNewLeader => new M.Message_AckNewLeader(),
        UpToDate => new M.Message_UpToDate(),
        _ => new M.Message_Data(),
    };

    /// <summary>The model has a timer each for the quorum check and the backoff, which share one in the core.</summary>
    private static M._IAlarm AlarmOf(Alarm alarm, NodeState s) => alarm switch
    {
        Alarm.ElectionResend => new M.Alarm_Resend(),
        Alarm.ElectionSettles => new M.Alarm_Settles(),
        Alarm.Discovery => new M.Alarm_Discovery(),
        Alarm.Synchronization => new M.Alarm_Synchronization(),
        Alarm.Heartbeat => new M.Alarm_Heartbeat(),
        Alarm.QuorumCheck when s.IsEstablished => new M.Alarm_QuorumCheck(),
        Alarm.LeaderSilent => new M.Alarm_LeaderSilent(),
        _ => new M.Alarm_Backoff(),
    };
}
