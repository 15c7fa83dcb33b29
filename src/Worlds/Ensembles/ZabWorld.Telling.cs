using System.Runtime.CompilerServices;
using Reference.Checking;
using Reference.Worlds.Breaking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Describes the events of a simulated ensemble in words, for example what each server decides and writes to
/// its disk.</summary>
public sealed partial record ZabWorld : INarrator<ZabWorld>
{
    /// <inheritdoc/>
    public IEnumerable<RunEvent> Tell(ZabWorld before, Move move, int number)
    {
        var node = move.Owner + 1;
        switch (move.Kind)
        {
            case ZabMoves.Crash:
                var disk = before.Servers[move.Owner];
                yield return new(number, RunEventKind.Fault, node, 0, "CRASH", []);
                if (move.Detail > 0)
                    yield return new(number, RunEventKind.Fault, node, 0,
                        $"reached its disk just before: {string.Join(", ", disk.Pending.Take(move.Detail))}", []);
                if (move.Detail < disk.Pending.Count)
                    yield return new(number, RunEventKind.Fault, node, 0,
                        $"never reached its disk: {string.Join(", ", disk.Pending.Skip(move.Detail))}", []);
                yield return new(number, RunEventKind.Fault, node, 0,
                    $"on its disk: {OnDisk(Servers[move.Owner].Disk)}", []);
                foreach (var told in LostOnTheWay(before, number)) yield return told;
                break;
            case ZabMoves.Break:
                yield return new(number, RunEventKind.Fault, node, move.Other + 1, "the link breaks", []);
                foreach (var told in LostOnTheWay(before, number)) yield return told;
                break;
            case ZabMoves.Connect:
                yield return new(number, RunEventKind.Note, node, move.Other + 1, "a link comes up", []);
                break;
            case ZabMoves.Name:
                yield return new(number, RunEventKind.Note, node, 0, "the oracle names it as leader", []);
                break;
            case ZabMoves.Follow:
                yield return new(number, RunEventKind.Note, node, 0, $"the oracle names {move.Other + 1} as its leader",
                    []);
                break;
        }
        foreach (var seen in Seen)
            foreach (var told in StepTold(seen.Latest!.Value, move, number)) yield return told;
    }

    private IEnumerable<RunEvent> StepTold((NodeId Node, NodeState Before, Input Input,
        Reference.Kernel.Step<NodeState, Effect> Step) latest, Move move, int number)
    {
        var (id, state, input, step) = latest;
        var node = id.Value;
        var core = Setup.Peers[node - 1];
        var rules = Acting(core, state, input);
        var ignored = step.Ignored is { } why ? $"  (ignored: {why})" : "";
        switch (input)
        {
            case Received { From: var from, Message: var message }:
                yield return new(number, RunEventKind.Message, node, from.Value, message + ignored, rules);
                break;
            case Connected or Disconnected when step.Effects.All(e => e is Send) && step.State.Phase == state.Phase:
                break; // the event of the link says this already
            case Disconnected d:
                yield return new(number, RunEventKind.Note, node, 0, $"notices that {d.Peer} is gone", rules);
                break;
            case Persisted p:
                yield return new(number, RunEventKind.Note, node, 0,
                    $"now on its disk: {string.Join(", ", state.Outstanding.Writes.Take(p.Count))}", rules);
                break;
            case Started:
                yield return new(number, RunEventKind.Note, node, 0, $"starts; on its disk: {OnDisk(state.Durable)}",
                    rules);
                break;
            case AlarmRang when move.Kind is ZabMoves.Name or ZabMoves.Follow:
                break; // the event of the oracle says this already
            case AlarmRang alarm:
                yield return new(number, RunEventKind.Note, node, 0, $"alarm {alarm.Alarm}{ignored}", rules);
                break;
            case Proposed:
                yield return new(number, RunEventKind.Note, node, 0, $"its service proposes a transaction{ignored}",
                    rules);
                break;
            default:
                yield return new(number, RunEventKind.Note, node, 0, input + ignored, rules);
                break;
        }
        foreach (var text in Turns(state, step)) yield return new(number, RunEventKind.Note, node, 0, text, []);
        if (DifferenceOf(core, state, input) is { } difference)
            yield return new(number, RunEventKind.Difference, node, 0, difference, []);
        if (Broken is null) yield break;
        foreach (var send in step.Effects.OfType<Send>())
            yield return new(number, RunEventKind.Note, node, 0, $"sends {send.Message} to {send.To}", []);
    }

    /// <summary>Describes in words what is on a server's disk.</summary>
    public static string OnDisk(Durable disk) =>
        disk == Durable.New || disk == Durable.Empty ? "nothing"
            : $"promised epoch {disk.AcceptedEpoch}, entered epoch {disk.CurrentEpoch}, "
            + $"history {InWords(disk.History)}";

    private static string InWords(History history)
    {
        if (history.Last == Zxid.Zero) return "empty";
        var entries = history.Entries.Select(e => $"{e.Zxid}");
        return string.Join(", ", history.Base == Zxid.Zero ? entries : entries.Prepend($"snapshot {history.Base}"));
    }

    /// <summary>Returns the numbers of the rules that a step applies.</summary>
    /// <remarks>Rules that every step applies are left out if there are others. A native executable can't record
    /// rules, and returns none.</remarks>
    private static ImmutableArray<string> Acting(Peer core, NodeState state, Input input)
    {
        var log = new RuleLog();
        if (RuntimeFeature.IsDynamicCodeSupported) RuleRecorder.Over(core, log).Take(state, input);
        var rules = log.Steps.IsEmpty ? [.. log.Counts.Keys] : log.Steps;
        var telling =
            rules.RemoveAll(r => r is "ZAB-BEAT-1" or "ZAB-BEAT-2" or "ZAB-BEAT-3" or "ZAB-DISK-1" or "ZAB-DISK-2");
        return telling.IsEmpty ? rules : telling;
    }

    /// <summary>Describes in words what a step changed, for example that a server now leads.</summary>
    private static IEnumerable<string> Turns(NodeState before, Reference.Kernel.Step<NodeState, Effect> step)
    {
        var after = step.State;
        if (before.Leading is null && after.Leading is not null)
            yield return "is elected: LEADS, but isn't established yet";
        if (before.Following is null && after.Following is not null) yield return $"FOLLOWS {after.Vote.Candidate}";
        if (before.Leading?.Epoch == 0 && after.Leading is { Epoch: > 0 } term)
            yield return $"chooses epoch {term.Epoch} for its term";
        if (before.Leading is not null && after.Leading is null) yield return $"STEPS DOWN: {Why(step)}";
        if (before.Following is not null && after.Following is null) yield return $"LEAVES its leader: {Why(step)}";
        if (!before.IsEstablished && after.IsEstablished)
            yield return $"is ESTABLISHED as leader of epoch {after.Epoch}, with history "
                + $"{InWords(after.Durable.History)}";
        if (before.Following?.Stage != FollowerStage.Serving && after.Following?.Stage == FollowerStage.Serving)
            yield return $"SERVES under {after.Vote.Candidate} in epoch {after.Epoch}";
        var writes = string.Join(", ", step.Effects.OfType<Reference.Zab.Persist>().Select(p => p.Write));
        if (writes.Length > 0) yield return $"begins to write: {writes}";
        var delivered = string.Join(", ", step.Effects.OfType<Reference.Zab.Deliver>().Select(d => d.Zxid));
        if (delivered.Length > 0) yield return $"its service applies {delivered}";
        if (step.Effects.OfType<Restore>().FirstOrDefault() is { } restore)
            yield return $"its service loads the snapshot {restore.Zxid}";
    }

    private static string Why(Reference.Kernel.Step<NodeState, Effect> step) =>
        step.Effects.OfType<Depose>().FirstOrDefault()?.Why ?? step.Effects.OfType<Disconnect>().FirstOrDefault()?.Why
            ?? "the link is closed";

    /// <summary>Describes what a state machine with a wrong rule does differently from the correct state machine.
    /// Returns null if both do the same.</summary>
    private static string? DifferenceOf(Peer core, NodeState state, Input input)
    {
        if (core.GetType() == typeof(Peer)) return null;
        var step = core.Take(state, input);
        var right = new Peer(core.Settings).Take(state, input);
        var (did, should) = (step.Effects.Select(InWords).ToList(), right.Effects.Select(InWords).ToList());
        var (more, less) = (string.Join(", ", did.Except(should).Where(e => e.Length > 0)),
            string.Join(", ", should.Except(did).Where(e => e.Length > 0)));
        if (more.Length > 0)
            return $"RULE BROKEN HERE: {more}; a correct server {(less.Length > 0 ? less : "doesn't do this here")}";
        if (less.Length > 0) return $"RULE BROKEN HERE: a correct server {less}";
        if (step.Ignored != right.Ignored)
            return $"RULE BROKEN HERE: {(step.Ignored is null ? "accepts this" : "ignores this")}; a correct server "
                + (right.Ignored is null ? "accepts it" : $"ignores it: {right.Ignored}");
        return Reference.Kernel.Fingerprint.Of(step.State) == Reference.Kernel.Fingerprint.Of(right.State) ? null
            : $"RULE BROKEN HERE: becomes {step.State}; a correct server becomes {right.State}";
    }

    private static string InWords(Effect effect) => effect switch
    {
        Send send => $"sends {send.Message} to {send.To}",
        SendSnapshot send => $"sends SNAP to {send.To}",
        Reference.Zab.Persist persist => $"writes {persist.Write}",
        Reference.Zab.Deliver deliver => $"lets its service apply {deliver.Zxid}",
        Disconnect disconnect => $"closes the link to {disconnect.Peer}",
        SetAlarm => "",
        _ => effect.ToString()!,
    };

    private IEnumerable<RunEvent> LostOnTheWay(ZabWorld before, int number)
    {
        for (var from = 0; from < Servers.Length; from++)
            for (var to = 0; to < Servers.Length; to++)
            {
                if (from == to) continue;
                var kept = Links.Queue(from, to).OfType<Packet.Carries>().Count();
                var lost = before.Links.Queue(from, to).OfType<Packet.Carries>().Skip(kept).Select(c => c.Message)
                    .Where(m => m is not Notification).ToList();
                if (lost.Count > 0)
                    yield return new(number, RunEventKind.Fault, from + 1, to + 1,
                        $"lost on the way from {from + 1} to {to + 1}: {string.Join(", ", lost)}", []);
            }
    }
}
