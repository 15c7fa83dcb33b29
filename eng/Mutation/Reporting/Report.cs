using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Reference.Checking.Tools.Sharding;
using Reference.Mutation.Making;
using Reference.Mutation.Running;

namespace Reference.Mutation.Reporting;

/// <summary>The result of testing one code change (mutant). If the change is known to be harmless, <c>Equivalent</c>
/// explains why; otherwise, <c>Equivalent</c> is null.</summary>
internal sealed record Result(string Id, string Core, string File, int Line, string Member,
    ImmutableArray<string> Rules, ChangeKind Kind, string Change, Verdict Verdict, string? Equivalent)
{
    /// <summary>The mutant's position in the sample of all shards.</summary>
    public int Number { get; init; }
}

/// <summary>The results of the command <c>mutate</c>.</summary>
internal sealed record Report(ulong Seed, double Seconds, ImmutableArray<Result> Mutants)
{
    private const string Headline = "found by a property";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    private static readonly JsonSerializerOptions Strict =
        new(Json) { RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true };

    private static readonly (string Title, Func<Result, bool> Counts)[] Columns =
    [
        ("mutants", _ => true),
        ("crash", r => r.Verdict.Fate == Fate.Exception),
        ("hang", r => r.Verdict.Fate == Fate.Hang),
        ("lost goal", r => r.Verdict.Fate == Fate.LostGoal),
        ("unit test only", r => r.Verdict.Fate == Fate.UnitTestOnly),
        ("pinned hash only", r => r.Verdict.Fate == Fate.PinnedOnly),
        ("survived", IsSurvivor),
        ("equivalent", IsEquivalent),
        ("not reached", r => !r.Verdict.IsReached && !IsEquivalent(r)),
    ];

    /// <summary>A hash of the mutants of all shards.</summary>
    public string Sample { get; init; } = "";

    /// <exception cref="InvalidDataException">The shards don't hold results of mutants.</exception>
    public static Report Of(ShardFile merged)
    {
        try
        {
            var results = merged.Items.Values.Select(item => item.Deserialize<Result>(Strict)!);
            return merged.Arguments.Deserialize<Report>(Strict)! with { Mutants = [.. results] };
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"A shard of mutate is damaged: {e.Message}");
        }
    }

    public ShardFile AsShard(Shard shard) => new("mutate", shard,
        JsonSerializer.SerializeToNode(this with { Mutants = [] }, Json)!.AsObject(),
        Mutants.ToImmutableSortedDictionary(r => (long)r.Number, r => JsonSerializer.SerializeToNode(r, Json)!));

    public string ToJson() => JsonSerializer.Serialize(this, Json);

    public IEnumerable<string> Lines() =>
    [
        .. Section("These mutants crash, hang or lose a goal, but break no property:",
            r => r.Verdict.Fate is Fate.Exception or Fate.Hang or Fate.LostGoal),
        .. Section("Only unit tests found these mutants:", r => r.Verdict.Fate == Fate.UnitTestOnly),
        .. Section("Only the pinned hashes found these mutants:", r => r.Verdict.Fate == Fate.PinnedOnly),
        .. Section("These mutants survived all checks:", IsSurvivor),
        .. Section("These mutants are equivalent to the original code:", IsEquivalent),
        .. Section($"A check found these mutants, so remove them from {Equivalents.Folder}:",
            r => r.Equivalent is not null && !IsEquivalent(r)),
        $"| {"core",-12} | {Headline} | {string.Join(" | ", Columns.Select(c => c.Title))} |",
        .. Mutants.GroupBy(r => r.Core).Select(core => Row(core.Key, [.. core])),
        Row("all", Mutants),
        "",
        $"With crashes, hangs and lost goals, worlds noticed {Share(Mutants, fate => fate < Fate.UnitTestOnly)}.",
    ];

    private static bool IsSurvivor(Result r) => r is { Verdict.Fate: Fate.Survived, Equivalent: null };

    private static bool IsEquivalent(Result r) => r is { Verdict.Fate: Fate.Survived, Equivalent: not null };

    private IEnumerable<string> Section(string title, Func<Result, bool> belongs) => !Mutants.Any(belongs) ? []
        : [title, .. Mutants.Where(belongs).OrderBy(r => (r.File, r.Line)).SelectMany(Describe), ""];

    private static IEnumerable<string> Describe(Result r)
    {
        var rules = string.Join(", ", r.Rules.DefaultIfEmpty("no rule"));
        yield return $"  {r.Id} {r.File}:{r.Line} in {r.Member} ({rules})";
        yield return $"    {r.Change}";
        if (r.Equivalent is not null) yield return $"    {r.Equivalent}";
        else if (r.Verdict.Fate < Fate.UnitTestOnly) yield return $"    {r.Verdict.Details}";
        else if (!r.Verdict.IsReached) yield return "    No simulation has reached this code.";
    }

    private static string Row(string name, ImmutableArray<Result> results)
    {
        var cells = Columns.Select(column => $"{results.Count(column.Counts)}".PadLeft(column.Title.Length));
        var share = Share(results, fate => fate == Fate.Invariant);
        return $"| {name,-12} | {share.PadLeft(Headline.Length)} | {string.Join(" | ", cells)} |";
    }

    private static string Share(ImmutableArray<Result> results, Func<Fate, bool> counts)
    {
        var (found, all) = (results.Count(r => counts(r.Verdict.Fate)), results.Count(r => !IsEquivalent(r)));
        return $"{found} of {all} ({100 * found / Math.Max(1, all)} %)";
    }
}
