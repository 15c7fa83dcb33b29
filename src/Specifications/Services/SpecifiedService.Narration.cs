using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation describes each event for the report of a failed run.</summary>
internal sealed partial class SpecifiedService
{
    private void Describe(SimulatedServer server, Input input, ImmutableArray<Effect> effects)
    {
        var column = NodeOf(server.Id) + 1;
        Say(() => $"{Arrow()}{server} {Wording.Of(input)}", column);
        foreach (var effect in effects) Say(() => $"{server} {Wording.Of(effect)}", column);

        string Arrow() => input is Received i ? $"{NodeOf(i.From) + 1}→{column} " : "";
    }
}
