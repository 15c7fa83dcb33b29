using System.Runtime.CompilerServices;
using Reference.Zab;
using static Reference.Models.Compiled.Zab.__default;
using static Reference.Models.ZabView;
using M = Reference.Models.Compiled.Zab;

namespace Reference.Models;

/// <summary>Checks each step of a ZAB server against the model in spec/proofs/Zab.dfy. This class translates inputs and
/// effects into the model's events, and the translation itself isn't proved.</summary>
[Rule("ZAB-INV-30")]
internal static class ZabJudge
{
    public const string Invariant = "ZAB-INV-30", Claim = "the proved model of ZAB allows each step of a server";

    /// <summary>Caches each server's converter, because building it for each step would be slow.</summary>
    private static readonly ConditionalWeakTable<Peer, ZabView> Views = [];

    public static Refusal? Refuses(Peer core, NodeState before, Input input, Step<NodeState, Effect> step)
    {
        var (after, disk) = (step.State, step.State.Durable);
        var view = Views.GetValue(core, p => new(p.Settings, [.. p.Settings.Members, .. p.Settings.Observers]));
        view = view.Including(before).Including(after);
        // A new server can adopt the ensemble's initial members (Founders) before its first epoch. The model has no
        // such event, so we present the server as if it had always known them.
        if (before.Durable.AcceptedEpoch == 0 && before.Durable.Founders != disk.Founders)
            before = before with { Durable = before.Durable with { Founders = disk.Founders } };
        var server = input is Started ? view.AtStart(before.Durable) : view.Of(before);
        Refusal? refusal = null;

        Take(EventOf(input, view, disk), input);
        for (var i = 0; input is Persisted persisted && i < persisted.Count; i++)
            if (WriteOf(before.Outstanding.Writes[i], view, disk) is { } done) Take(new M.Event_Persisted(done), input);
        if (view.HasStood(after) && !view.HasStood(before)) Take(new M.Event_Stand(), "the leader's own promise");
        if (after.IsEstablished && !(before.IsEstablished && before.Committed == after.Committed))
            Take(new M.Event_Decide(ZxidOf(after.Committed)), "the commit");
        foreach (var effect in step.Effects)
        {
            // The model knows no restored disk, so it can't say when such a server may vote (ZAB-VOTE-5).
            if (effect is Persist { Write: GainVote } && disk.IsRestored)
                server = Next(server, new M.Event_Persist(new M.Write_GainVote()));
            else Take(EventOf(effect, server.dtor_delivered, view, disk), effect);
        }
        Take(new M.Event_Become(view.Of(after)), "the new state");
        return refusal;

        void Take(M._IEvent? happening, object what)
        {
            if (happening is null || refusal is not null) return;
            if (Judge(server, happening) is { is_Allowed: false } guard)
                refusal = Guards.Describe(guard) with { What = $"{what}" };
            server = Next(server, happening);
        }
    }

    private static M._IEvent? EventOf(Input input, ZabView view, Durable disk) => input switch
    {
        Connected c when view.NumberOf(c.Peer) is { } peer => new M.Event_Connected(peer),
        Received r when (view.NumberOf(r.From), MessageOf(r.Message, view, disk)) is ({ } peer, { } message) =>
            new M.Event_Received(peer, message),
        CommitRecalled c => new M.Event_Recalled(ZxidOf(c.Zxid)),
        _ => null,
    };

    private static M._IEvent? EventOf(Effect effect, M._IZxid delivered, ZabView view, Durable disk) => effect switch
    {
        Send e => Sending(view.NumberOf(e.To), MessageOf(e.Message, view, disk)),
        SendSnapshot e => Sending(view.NumberOf(e.To), new M.Message_Snap(delivered, view.MembersOf(e.Members, disk))),
        Persist e => WriteOf(e.Write, view, disk) is { } write ? new M.Event_Persist(write) : null,
        Deliver e => new M.Event_Deliver(ZxidOf(e.Zxid)),
        Restore e => new M.Event_Restore(ZxidOf(e.Zxid)),
        TakeSnapshot e => new M.Event_TakeSnapshot(ZxidOf(e.Zxid), view.MembersOf(e.Members, disk)),
        Disconnect or SetAlarm or Activate or Depose => null,
    };

    private static M.Event_Send? Sending(int? to, M._IMessage? message) =>
        message is not null && to is { } peer ? new(peer, message) : null;

    private static M._IMessage? MessageOf(Message message, ZabView view, Durable disk) => message switch
    {
        Propose m => new M.Message_Propose(ZxidOf(m.Zxid), view.ChangeIn(m.Txn)),
        Ack m => new M.Message_Ack(ZxidOf(m.Zxid)),
        Commit m => new M.Message_Commit(ZxidOf(m.Zxid)),
        Notification { HasAcceptedEpoch: false } => new M.Message_NeverAccepted(),
        CEpoch { HasVote: true } => new M.Message_HasVote(),
        Notification or CEpoch or Ping or Pong => null,
        NewEpoch m => new M.Message_NewEpoch(m.Epoch),
        AckEpoch m => new M.Message_AckEpoch(m.Promised, m.CurrentEpoch, HistoryOf(m.EpochEnds)),
        Diff m => new M.Message_Trunc(ZxidOf(m.From)),
        Trunc m => new M.Message_Trunc(ZxidOf(m.To)),
        Snap m => new M.Message_Snap(ZxidOf(m.Zxid), view.MembersOf(m.Content.Members, disk)),
        NewLeader m => new M.Message_NewLeader(ZxidOf(m.LastZxid)),
        AckNewLeader m => new M.Message_AckNewLeader(ZxidOf(m.LastZxid)),
        UpToDate m => new M.Message_Commit(ZxidOf(m.Committed)),
    };

    private static M._IWrite? WriteOf(Write write, ZabView view, Durable disk) => write switch
    {
        Append w => new M.Write_Append(ZxidOf(w.Zxid), view.ChangeIn(w.Txn)),
        AcceptEpoch w => new M.Write_AcceptEpoch(w.Epoch),
        EnterEpoch w => new M.Write_EnterEpoch(w.Epoch),
        Truncate w => new M.Write_Truncate(ZxidOf(w.Zxid)),
        InstallSnapshot w => new M.Write_InstallSnapshot(ZxidOf(w.Zxid), view.MembersOf(w.Content.Members, disk)),
        GainVote => new M.Write_GainVote(),
        AdoptFounders => null,
    };
}
