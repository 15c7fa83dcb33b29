using Reference.Checking;
using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>This part of the simulation describes each event for the report of a failed run.</summary>
internal sealed partial class SpecifiedService : INarrator<SpecifiedService>
{
    public ImmutableArray<string> Facts => Broken is null ? [] : [Broken.Facts];

    /// <summary>Returns the diagram entries for an event. A line that begins with a server's name appears in the column
    /// of that server.</summary>
    public IEnumerable<RunEvent> Tell(SpecifiedService before, Move move, int number)
    {
        return Trail.SelectMany(line => RunEvent.OfTrail([line], NodeIn(line) + 1, number));

        int NodeIn(string line) =>
            Nodes.FirstOrDefault(node => line.StartsWith($"{_servers[node]} ", StringComparison.Ordinal), move.Owner);
    }

    private void Describe(SimulatedServer server, Input input, ImmutableArray<Effect> effects)
    {
        Say(() => $"{Arrow()}{server} {Wording.Of(input)}");
        foreach (var effect in effects) Say(() => $"{server} {Wording.Of(effect)}");

        string Arrow() => input is Received i ? $"{NodeOf(i.From) + 1}→{NodeOf(server.Id) + 1} " : "";
    }
}
