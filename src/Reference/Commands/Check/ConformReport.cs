using System.Diagnostics;
using System.Text.Json.Nodes;
using Reference.Checking;
using Reference.Conformance;

namespace Reference.Commands;

/// <summary>Prints what <c>conform</c> has found, writes it as JSON, and chooses the exit code.</summary>
/// <param name="address">The compared server.</param>
/// <param name="against">The server that stands in for ours, if one does.</param>
/// <param name="prefix">Begins all names that the comparison has used.</param>
/// <param name="json">The file for JSON, if that is wanted.</param>
/// <param name="options">The options that repeating a case needs.</param>
internal sealed class ConformReport(string address, string? against, string prefix, string? json, string[] options)
{
    private const int Indent = 11, Width = 120, MaxLines = 6;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Lazy<ImmutableSortedDictionary<string, SpecRule>> _rules = new(EmbeddedSpec.Rules);

    private string Ours => against is null ? "ours" : "against";

    /// <summary>Returns what the original does and what we do, from spec/departures.md.</summary>
    public static (string Original, string Here) RowOf(Departure departure) => EmbeddedSpec.Pages()
        .Single(page => page.File == "spec/departures.md").Lines
        .Select(line => line.Split('|', StringSplitOptions.TrimEntries))
        .Where(cells => cells is [_, var topic, var rules, _, _, _]
            && topic == departure.Topic && rules.Contains(departure.Rule, StringComparison.Ordinal))
        .Select(cells => (cells[3], cells[4])).Single();

    public void Begin(Protocol protocol, Survey survey)
    {
        Screen.Line($"Comparing {address} ({protocol.Name}) with {against ?? "ours"}, under the prefix {prefix}");
        foreach (var note in survey.Notes) Print("note", note);
    }

    public int End(Protocol protocol, Survey survey, Comparison comparison, bool hasLeftovers, bool isInterrupted)
    {
        var (last, departures) = (comparison.LastRequests, comparison.Departures);
        // One answer can differ in several fields.
        var answers = comparison.Differences.DistinctBy(one => ($"{one.Script}", one.Difference.Before.Length));
        List<Case> differences = [.. answers, .. last];
        foreach (var one in departures) PrintDeparture(one);
        foreach (var (i, one) in differences.Index()) PrintDifference($"{i + 1} of {differences.Count}", one, protocol);
        Screen.Line($"\n{comparison.Conversations:N0} conversations with {comparison.Answers:N0} answers in "
            + $"{_clock.Elapsed.TotalSeconds:F0} s. Differences that went away with pauses: {comparison.Unrepeated}.");
        var failure = comparison.IsDown
            ? $"The server has gone down during {(last.Count == 1 ? "the last case" : $"the last {last.Count} cases")}"
                + ", so not all are fully shrunk.\nStart it again to repeat them, or to compare another --theme.\n"
                + "If they leave it up, the cause is an earlier request, such as one that set a timer: see its log."
            : isInterrupted ? "The comparison was interrupted, so a difference may be only timing."
            : comparison.Answers == 0 ? "Nothing was compared. Allow more --seconds or --conversations."
            : null;
        if (failure is not null) Screen.Line(failure, "bold red");
        if (hasLeftovers) Screen.Warn($"not all names that begin with {prefix} could be deleted");
        Screen.Line($"differences: {differences.Count}, known departures: {departures.Count}",
            differences.Count > 0 ? "bold red" : "bold green");
        Save(new()
        {
            ["protocol"] = protocol.Name,
            ["conversations"] = comparison.Conversations,
            ["answers"] = comparison.Answers,
            ["unrepeated"] = comparison.Unrepeated,
            ["leftovers"] = hasLeftovers,
            ["notes"] = new JsonArray([.. survey.Notes]),
            ["failure"] = failure,
            ["differences"] = new JsonArray([.. differences.Select(one => ToJson(one, protocol))]),
            ["departures"] = new JsonArray([.. departures.Select(one => ToJson(one, protocol))]),
        });
        return differences.Count > 0 || isInterrupted ? ExitCodes.Failure
            : failure is null ? ExitCodes.Success : ExitCodes.WrongUsage;
    }

    /// <summary>Reports a server that takes connections, but fails the first requests of each protocol.</summary>
    public int EndUnanswered(List<string> failures)
    {
        var failure = $"{address} takes connections, but fails the first requests ({string.Join("; ", failures)}).";
        Screen.Line($"{Printable.Of(failure)}\nFor TLS or Kafka's SASL, use --command-config.", "bold red");
        Save(new() { ["failure"] = failure, ["differences"] = new JsonArray(), ["departures"] = new JsonArray() });
        return ExitCodes.Failure;
    }

    /// <summary>Prints a text beside its label, wrapped at blanks. Only JSON has all of a very long one.</summary>
    private static void Print(string label, string text, string style = "default")
    {
        var rest = Printable.Of(text);
        var room = Math.Clamp(Screen.IsTerminal ? Console.WindowWidth : Width, 40, Width) - Indent - 2;
        for (var line = 1; rest.Length > 0 && line <= MaxLines; line++, label = "")
        {
            var end = rest.Length <= room ? rest.Length : rest.LastIndexOf(' ', room) is > 0 and var at ? at : room;
            Screen.Line($"  {label,2 - Indent}{rest[..end]}{(line == MaxLines && end < rest.Length ? " …" : "")}",
                style);
            rest = rest[end..].TrimStart();
        }
    }

    private static string Shown(JsonNode answer) => Exchange.Text(answer) is var text and not "{}" ? text : "no error";

    private static string LabelOf(Exchange exchange) => exchange.Kind == ExchangeKind.Arrival ? "await" : "send";

    private static void PrintDeparture(Case one)
    {
        var (original, here) = RowOf(one.Departure!);
        Screen.Line($"\nKnown departure: {one.Departure!.Topic} ({one.Departure.Rule}), in {one.Difference.Api}",
            "bold");
        Print("Apache", original);
        Print("ours", here);
    }

    private void PrintDifference(string number, Case one, Protocol protocol)
    {
        var difference = one.Difference;
        Screen.Line(Printable.Of($"Difference {number}: {difference.Api} {difference.Field}").Trim().Insert(0, "\n"),
            "bold red");
        foreach (var earlier in difference.Before.Where(e => e is not { Kind: ExchangeKind.Arrival, IsWaiting: true }))
        {
            Print(LabelOf(earlier), earlier.Request);
            Print("  →", Shown(earlier.Answer), "grey");
        }
        Print(LabelOf(difference.Their), difference.Their.Request, "bold");
        Print(Ours, Shown(difference.Our.Answer), "green");
        Print("theirs", Shown(difference.Their.Answer), "red");
        Print("in short", $"{Ours}: {difference.Ours}; theirs: {difference.Theirs}", "bold");
        if (RuleOf(difference, protocol) is { } rule) Print("our rule", $"{rule.Id}: {rule.Text}");
        // Unlike Screen, this leaves a long line whole, so that it can be pasted.
        Console.Out.WriteLine($"  {"repeat",2 - Indent}{Printable.Of(RepeatOf(one))}");
    }

    /// <summary>Of the rules for this request, prefers one that names our error, and then one that names theirs.
    /// </summary>
    private SpecRule? RuleOf(Difference difference, Protocol protocol) => protocol.RulesOf(difference)
        .SelectMany(name =>
            _rules.Value.Values.Where(rule => $"{rule.Id}-".StartsWith($"{name}-", StringComparison.Ordinal)))
        .MaxBy(rule => !difference.IsOfError ? 0
            : rule.Text.Contains(difference.Ours, StringComparison.Ordinal) ? 2
            : rule.Text.Contains(difference.Theirs, StringComparison.Ordinal) ? 1 : 0);

    private string RepeatOf(Case one) => ShellLine.Of(["conform", address, .. options, "--case", $"{one.Script}"]);

    private JsonObject ToJson(Case one, Protocol protocol) => new()
    {
        ["api"] = one.Difference.Api,
        ["field"] = one.Difference.Field,
        ["ours"] = one.Difference.Ours,
        ["theirs"] = one.Difference.Theirs,
        ["rule"] = one.Departure?.Rule ?? RuleOf(one.Difference, protocol)?.Id,
        ["departure"] = one.Departure?.Topic,
        ["case"] = $"{one.Script}",
        ["repeat"] = RepeatOf(one),
        ["requests"] = one.Difference.Requests,
        ["conversation"] = new JsonArray([.. one.Difference.Before.Append(one.Difference.Our).Select(exchange =>
            new JsonObject { [LabelOf(exchange)] = exchange.Request, ["ourAnswer"] = exchange.Answer.DeepClone() })]),
        ["theirAnswer"] = one.Difference.Their.Answer.DeepClone(),
    };

    private void Save(JsonObject report)
    {
        if (json is not null) File.WriteAllText(json, $"{report}\n");
    }
}
