using Reference.Checking;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Worlds.Ensembles;

/// <summary>Describes one thing that a server does in a simulation step, such as becoming the leader.</summary>
/// <param name="Verb">The verb that says what the server does, in its base form, such as "commit".</param>
/// <param name="Rest">The words that follow the verb, such as "1.1" in "commit 1.1".</param>
/// <param name="Text">The long description that the command-line output shows.</param>
/// <param name="Importance">How important it is to show this action in a diagram.</param>
internal sealed record Consequence(string Verb, string Rest, string Text = "", Importance Importance = Importance.None)
{
    /// <summary>Says in a few words what the server does, such as "steps down" or "wins the election". The phrase is
    /// displayed after the server's name.</summary>
    public string Brief => $"{(Verb == "apply" ? "applies" : $"{Verb}s")} {Rest}";

    public static IEnumerable<Consequence> Of(NodeState before, Step step) => OfRole(before, step).Concat(OfData(step));

    private static IEnumerable<Consequence> OfRole(NodeState before, Step step)
    {
        var (after, leader) = (step.State, step.State.Vote.Candidate);
        if (before.Leading is null && after.Leading is not null)
            yield return new("win", "the election", "is elected: LEADS, but isn't established yet", Importance.Medium);
        if (before.Following is null && after.Following is not null)
            yield return new("join", $"server {leader}", $"FOLLOWS {leader}", Importance.Medium);
        if (before.Leading?.Epoch == 0 && after.Leading is { Epoch: > 0 } term)
            yield return new(
                "choose", $"epoch {term.Epoch}", $"chooses epoch {term.Epoch} for its term", Importance.Low);
        if (before.Leading is not null && after.Leading is null)
            yield return new("step", "down", $"STEPS DOWN: {ReasonOf(step)}", Importance.High);
        if (before.Following is not null && after.Following is null)
            yield return new(
                "leave", $"server {before.Vote.Candidate}", $"LEAVES its leader: {ReasonOf(step)}", Importance.Medium);
        if (!before.IsEstablished && after.IsEstablished)
            yield return new("lead", $"epoch {after.Epoch}",
                $"is ESTABLISHED as leader of epoch {after.Epoch}, "
                    + $"with history {ZabText.Describe(after.Durable.History)}",
                Importance.High);
        if (before.Following?.Stage != FollowerStage.Serving && after.Following?.Stage == FollowerStage.Serving)
            yield return new("serve", "clients", $"SERVES under {leader} in epoch {after.Epoch}", Importance.Medium);
    }

    private static IEnumerable<Consequence> OfData(Step step)
    {
        var leads = step.State.Leading is not null;
        if (step.Effects.OfType<Persist>().Select(p => p.Write).ToList() is [var first, ..] writes)
        {
            var text = $"begins to write: {string.Join(", ", writes)}";
            yield return leads && first is Append
                ? new("propose", ZabText.Of(writes), text, Importance.High)
                : new("write", ZabText.Of(writes), text);
        }
        if (step.Effects.OfType<Deliver>().Select(d => d.Zxid).ToList() is [_, ..] applied)
            yield return new(leads ? "commit" : "apply", Words.List(applied),
                $"its service applies {string.Join(", ", applied)}", Importance.High);
        if (step.Effects.OfType<Restore>().FirstOrDefault() is { } restore)
            yield return new("load", $"snapshot {restore.Zxid}", $"its service loads the snapshot {restore.Zxid}",
                Importance.Medium);
    }

    private static string ReasonOf(Step step) =>
        step.Effects.OfType<Depose>().FirstOrDefault()?.Why
        ?? step.Effects.OfType<Disconnect>().FirstOrDefault()?.Why
        ?? "the link is closed";
}
