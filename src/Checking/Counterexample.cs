using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Reference.Checking;

/// <summary>A saved run that breaks an invariant. The command <c>replay</c> can repeat this run, and draw it as a
/// diagram.</summary>
/// <param name="Format">The version of the file format, which is 1.</param>
/// <param name="World">The name of the simulation in <c>WorldCatalog</c>.</param>
/// <param name="Mutant">The deliberate bug: the id of a known bug, or <c>RULE/Method/form</c> for a rule that a check
/// has replaced. Null if all rules were correct.</param>
/// <param name="Seed">The seed of the random run from which this run was shortened.</param>
/// <param name="Engine">The name of the tool that found the run, such as <c>walk</c>.</param>
/// <param name="Nodes">The number of nodes in the simulation.</param>
/// <param name="Moves">One line for each event of the run, with the kind, owner, other and detail of its
/// <see cref="Move"/>.</param>
/// <param name="Invariant">The number of the broken invariant, such as ZAB-INV-12.</param>
/// <param name="Claim">What the invariant says.</param>
/// <param name="Facts">The facts that contradict the invariant.</param>
/// <param name="Events">What happened, described for people.</param>
public sealed record Counterexample(
    [property: JsonPropertyName("counterexample")] int Format, string World, string? Mutant, ulong Seed, string Engine,
    int Nodes, ImmutableArray<string> Moves, string Invariant, string Claim, ImmutableArray<string> Facts,
    [property: JsonPropertyName("told")] ImmutableArray<RunEvent> Events)
{
    private static readonly CounterexampleJson Json = new(new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter<RunEventKind>(JsonNamingPolicy.CamelCase) },
        RespectRequiredConstructorParameters = false,
    });

    /// <summary>The names of the nodes, from node 1 on, or null if they only have numbers.</summary>
    public IReadOnlyList<string>? Names { get; init; }

    /// <summary>Creates a counterexample from a run that breaks an invariant. To describe the events in words, this
    /// method repeats the run.</summary>
    public static Counterexample Of(Stage stage, Finding finding, string engine)
    {
        var narration = stage.Narrate(finding.Moves);
        // The events may also mention clients and the ensemble, which stage.Nodes doesn't count.
        var nodes = narration.Events.Select(e => Math.Max(e.Node, e.From)).Append(stage.Nodes).Max();
        ImmutableArray<string> moves = [.. finding.Moves.Select(m =>
            string.Create(CultureInfo.InvariantCulture, $"{stage.Kinds[m.Kind]} {m.Owner} {m.Other} {m.Detail}"))];
        ImmutableArray<string> facts = narration.Facts.IsEmpty ? [finding.Broken.Facts] : narration.Facts;
        return new(1, stage.World, stage.Mutant, finding.Seed, engine, nodes, moves,
            finding.Broken.Invariant, finding.Broken.Claim, facts, WithCycleMarked(narration.Events, finding))
        {
            Names = narration.Names,
        };
    }

    private static ImmutableArray<RunEvent> WithCycleMarked(ImmutableArray<RunEvent> events, Finding finding)
    {
        if (finding.CycleLength == 0) return events;
        var first = finding.Moves.Length - finding.CycleLength + 1;
        return events.Insert(events.Count(e => e.Move < first),
            new(first, RunEventKind.Difference, 0, 0, "FROM HERE ON, THE SAME STEPS REPEAT FOREVER", []));
    }

    /// <summary>Parses this counterexample's saved events, so that the given simulation can replay them.</summary>
    /// <exception cref="InvalidDataException">A saved line isn't an event of this simulation.</exception>
    public ImmutableArray<Move> MovesIn(Stage stage) => [.. Moves.Select(line =>
    {
        var words = line.Split(' ');
        if (words.Length < 4) throw new InvalidDataException($"'{line}' isn't a move");
        var name = string.Join(' ', words[..^3]);
        for (var kind = 0; kind < stage.Kinds.Count; kind++)
            if (stage.Kinds[kind] == name)
                return new Move(kind, Number(words[^3]), Number(words[^2]), Number(words[^1]));
        throw new InvalidDataException($"the world {World} has no move '{name}'");

        int Number(string word) => int.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number
            : throw new InvalidDataException($"'{line}' isn't a move");
    })];

    /// <summary>Returns the counterexample as JSON text, which can be saved in a file.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, Json.Counterexample) + "\n";

    /// <summary>Reads a counterexample from the JSON text of a saved file.</summary>
    /// <exception cref="InvalidDataException">The text isn't a counterexample of format 1.</exception>
    public static Counterexample Parse(string text)
    {
        try
        {
            if (JsonSerializer.Deserialize(text, Json.Counterexample) is { Format: 1, World: not null } read
                && !read.Moves.IsDefault && !read.Events.IsDefault && !read.Facts.IsDefault)
                return read;
            throw new InvalidDataException("this isn't a counterexample of format 1");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"this isn't a counterexample: {e.Message}", e);
        }
    }
}

[JsonSerializable(typeof(Counterexample))]
internal sealed partial class CounterexampleJson : JsonSerializerContext;
