using System.Collections;
using System.Runtime.CompilerServices;
using Reference.Coyote.Reports;

namespace Reference.Coyote.Scenarios;

/// <summary>What a call has returned or thrown, in a form that can be compared with a call on another object.</summary>
internal sealed class Outcome
{
    public static readonly Outcome None = new([new Words("returns")]);

    /// <summary>A sequence may be endless or contain itself.</summary>
    private const int MostParts = 10_000, DeepestNesting = 8;

    private readonly object?[] _parts;

    private Outcome(object?[] parts) => _parts = parts;

    private sealed record Words(string Text);

    public static Outcome Of(object? result) => new([new Words("returns "), .. PartsOf(result, 0).Take(MostParts)]);

    public static Outcome Throwing(Exception error) => new([new Words($"throws {error.GetType().Name}")]);

    public static bool AreEqual(IEnumerable<Outcome> these, IEnumerable<Outcome> those) =>
        Numbered(these).SequenceEqual(Numbered(those));

    public string Describe(ValueNames names) =>
        string.Concat(_parts.Select(part => part is Words words ? words.Text : names.Of(part)));

    /// <summary>Two objects under test never return the same instance or GUID. So those are compared by the order in
    /// which they first appear, which still shows whether two calls got the same one.</summary>
    private static IEnumerable<object?> Numbered(IEnumerable<Outcome> outcomes)
    {
        Dictionary<object, int> numbers = [];
        foreach (var part in outcomes.SelectMany(outcome => outcome._parts))
        {
            var isUnique = part is Guid id ? id != Guid.Empty : part is not (null or Words or string or ValueType)
                && part.GetType().GetMethod(nameof(Equals), [typeof(object)])!.DeclaringType == typeof(object);
            if (isUnique) numbers.TryAdd(part!, numbers.Count);
            yield return isUnique ? (part!.GetType(), numbers[part]) : part;
        }
    }

    private static IEnumerable<object?> PartsOf(object? value, int depth) => value switch
    {
        _ when value is string || depth == DeepestNesting => [value],
        IEnumerable items => Listed("[", items.Cast<object?>(), "]", depth),
        ITuple tuple => Listed("(", Enumerable.Range(0, tuple.Length).Select(at => tuple[at]), ")", depth),
        ValueType when value.GetType() is { Name: "KeyValuePair`2" } pair =>
            Listed("(", pair.GetProperties().Select(property => property.GetValue(value)), ")", depth),
        _ => [value],
    };

    private static IEnumerable<object?> Listed(string open, IEnumerable<object?> items, string close, int depth) =>
        items.SelectMany(item => PartsOf(item, depth + 1).Prepend(new Words(", "))).Skip(1)
            .Prepend(new Words(open)).Append(new Words(close));
}
