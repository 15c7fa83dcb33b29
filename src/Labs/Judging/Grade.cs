using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Reference.Checking;

namespace Reference.Labs.Judging;

/// <summary>The verdicts that docs/learn/labs.md lists.</summary>
internal enum Outcome { Passed, Unsafe, Stuck, Unproved, Invalid, Exception, Endless, Impure, Crashed }

/// <summary>A search that has found nothing, with the states that it visited or the random runs that it took.</summary>
internal sealed record Passed(string World, long States, long Runs, bool IsExhaustive)
{
    public override string ToString() =>
        $"{World}: {(Runs > 0 ? $"{Runs:N0} random runs" : $"{(IsExhaustive ? "all " : "")}{States:N0} states")}";
}

internal sealed record Grade(Outcome Outcome, string Reason, Counterexample? Run = null)
{
    public ImmutableArray<Passed> Checks { get; init; } = [];

    public string? Drawing
    {
        get
        {
            if (Run is null) return null;
            using var text = new StringWriter();
            Diagram.Write(Run, text);
            return text.ToString();
        }
    }

    private string Verdict => Outcome.ToString().ToLowerInvariant();

    public string ToText(string lab) => string.Concat(Checks.Select(check => $"ok  {check}\n"))
        + (Run is null ? "" : $"\n{Drawing}\n")
        + (Outcome == Outcome.Passed ? $"PASSED {lab}: {Reason}"
            : $"FAILED {lab} ({Verdict}): {(Run is null ? Reason : "the run above goes wrong.")}\n"
                + "For a hint, run: dotnet run -- --hint");

    public string ToJson(string lab) => new JsonObject
    {
        ["lab"] = lab,
        ["passed"] = Outcome == Outcome.Passed,
        ["verdict"] = Verdict,
        ["reason"] = Reason,
        ["checks"] = new JsonArray([.. Checks.Select(check => new JsonObject
        {
            ["world"] = check.World,
            ["states"] = check.States,
            ["runs"] = check.Runs,
            ["exhaustive"] = check.IsExhaustive,
        })]),
        ["property"] = Run?.Invariant,
        ["moves"] = Run?.Moves.Length,
        ["drawing"] = Drawing,
    }.ToJsonString(new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
}
