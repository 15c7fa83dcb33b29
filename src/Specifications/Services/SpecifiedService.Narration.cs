using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Describes the simulation's events in words. The descriptions are printed when a run fails.</summary>
internal sealed partial class SpecifiedService
{
    private void Describe(SimulatedServer server, Input input, ImmutableArray<Effect> effects)
    {
        var column = NodeOf(server.Id) + 1;
        Note(() => $"{Arrow()}{server} {Wording.Of(input)}", column);
        foreach (var effect in effects) Note(() => $"{server} {Wording.Of(effect)}", column);

        string Arrow() => input is Received i ? $"{NodeOf(i.From) + 1}→{column} " : "";
    }
}
