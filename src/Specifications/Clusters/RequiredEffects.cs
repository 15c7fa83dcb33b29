using Reference.Checking;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Lists the actions (effects) that a broker must take after one input, and compares them with what the broker
/// really did. The order of actions and the wording of error messages don't matter. Reading several znodes at once
/// counts the same as reading them one by one.</summary>
internal sealed class RequiredEffects
{
    private static readonly Requirement NothingElse = new("CTRL", "a broker does only what a rule requires");

    private readonly List<(Requirement Requirement, Effect Effect)> _required = [];

    public IEnumerable<Effect> Effects => _required.Select(required => required.Effect);

    public void Add(Requirement requirement, Effect effect) => _required.Add((requirement, effect));

    /// <summary>Compares the given effects with those that the specification requires. Returns a failure if an effect
    /// is missing or unexpected.</summary>
    public Broken? Compare(ImmutableArray<Effect> effects)
    {
        var unmatched = effects.SelectMany(Normalize).ToList();
        foreach (var (requirement, effect) in _required)
        {
            var at = unmatched.FindIndex(actual => AreSame(effect, actual));
            if (at < 0) return requirement.Check(false, () => $"the broker omitted this action: {effect}");
            unmatched.RemoveAt(at);
        }
        return NothingElse.Check(unmatched.Count == 0, () => $"no rule requires this action: {unmatched[0]}");
    }

    /// <summary>Compares two effects by their hashes, because C# records don't compare the items of arrays.</summary>
    public static bool AreSame(Effect one, Effect other) =>
        one.GetType() == other.GetType() && Fingerprint.Of(one) == Fingerprint.Of(other);

    private static IEnumerable<Effect> Normalize(Effect effect) => effect switch
    {
        Watch { Keys.Length: > 1 } watch => watch.Keys.Select(key => new Watch([key])),
        Read { Keys.Length: > 1 } read => read.Keys.Select(key => new Read([key])),
        AnswerTopics answer => [answer with { Topics = [.. answer.Topics.Select(t => t with { Message = null })] }],
        Resign => [new Resign("")],
        Refuse => [new Refuse("")],
        Unregistered => [new Unregistered("")],
        _ => [effect],
    };
}
