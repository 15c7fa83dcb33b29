using System.Text.RegularExpressions;

namespace Reference.Checking.Messaging;

/// <summary>Finds what keeps a search from ending: messages that pile up, or a field that takes ever new values.
/// Something counts as growing if it has grown in the last third of the search's depth.</summary>
/// <remarks>Fields are read from the text of <c>ToString</c>, and only when a report is due.</remarks>
internal sealed partial class Growth(NetworkState start)
{
    /// <summary>So many values, or messages in flight, are normal in any protocol.</summary>
    private const int Few = 3;
    private const int FieldsShown = 3, LongestValue = 40;

    private readonly Dictionary<string, Field> _fields = [];
    private readonly HashSet<ulong> _texts = [];
    private readonly List<int> _valuesByDepth = [];
    private (NetworkState Network, int InFlight, int Depth) _fullest = (start, 0, 0);
    private (int Count, int Number, string Of) _lookalikes;
    private int _valuesRead;

    /// <summary>The hashes of a field's values. <c>Number</c> names the state or message with the latest.</summary>
    private sealed record Field(HashSet<ulong> Values, string Latest, int Number);

    public void Visit(NetworkState network)
    {
        if (network.InFlight > _fullest.InFlight) _fullest = (network, network.InFlight, _valuesByDepth.Count);
    }

    public void Reach(int depth)
    {
        if (depth == _valuesByDepth.Count) _valuesByDepth.Add(start.Numbers.Count);
    }

    public string Describe()
    {
        foreach (var (value, number) in start.Numbers.Skip(_valuesRead)) Read(value, number);
        _valuesRead = start.Numbers.Count;
        return Growing((_valuesByDepth.Count - 1) * 2 / 3).ToList() is [_, ..] growing
            ? $"still growing: {string.Join("; ", growing)}"
            : "no field or number of messages stands out as growing, so the states differ in the order and timing of "
                + "events (try fewer nodes or faults, or a larger clock drift)";
    }

    private IEnumerable<string> Growing(int sinceDepth)
    {
        var firstRecent = _valuesByDepth[sinceDepth];
        if (_fullest.InFlight > Few && _fullest.Depth > sinceDepth)
        {
            var commonest = _fullest.Network.Messages.CountBy(NameOf).MaxBy(kind => kind.Value);
            yield return $"messages in flight (up to {_fullest.InFlight}, of which {commonest.Value} are "
                + $"{Short(commonest.Key)})";
            if (start is { HasTime: false, Handlers: { LosesMessages: true, RepeatsMessages: false } })
                yield return "with RepeatsMessages, equal messages would count as one";
        }
        var fields = _fields.Where(field => field.Value.Values.Count > Few && field.Value.Number >= firstRecent);
        foreach (var (name, field) in fields.OrderByDescending(field => field.Value.Values.Count).Take(FieldsShown))
            yield return $"{name} ({field.Values.Count} values, the latest is {Short(field.Latest)})";
        if (_lookalikes.Count > Few && _lookalikes.Number >= firstRecent)
            yield return $"{_lookalikes.Of}, in a part that ToString doesn't show";
    }

    private void Read(object value, int number)
    {
        var (owner, text) = value is Addressed { Message: var message }
            ? (message.Value is IConvertible ? "a message" : $"the message {NameOf(message)}", $"{message}")
            : ("a node's state", $"{value}");
        if (!_texts.Add(HashOf($"{owner} {value}"))) _lookalikes = (_lookalikes.Count + 1, number, owner);
        var fields = RecordField().Matches(text);
        if (fields.Count == 0) Count(owner, text, number);
        foreach (Match field in fields) Count($"{field.Groups[1]} in {owner}", field.Groups[2].Value.Trim(), number);
    }

    private void Count(string name, string value, int number)
    {
        var values = _fields.GetValueOrDefault(name)?.Values ?? [];
        if (values.Add(HashOf(value))) _fields[name] = new(values, value, number);
    }

    private static ulong HashOf(string text)
    {
        var hash = new Fingerprint(0);
        hash.Add(text);
        return hash.Value;
    }

    private static string NameOf(Known message) =>
        message.Value is Enum or string ? $"{message}" : message.Value.GetType().Name;

    private static string Short(string text) =>
        string.Concat(text.Take(LongestValue).Select(c => char.IsControl(c) ? ' ' : c))
        + (text.Length > LongestValue ? "…" : "");

    [GeneratedRegex(@"(\w+) = (\[[^\]]*\]|\{[^}]*\}|[^,{}]*)")]
    private static partial Regex RecordField();
}
