using System.Globalization;

namespace Reference.Hosting.Patterns;

/// <summary>A set of characters. Java matches whole code points where .NET matches halves of surrogate pairs, so each
/// set is spelt out.</summary>
internal sealed class CodePoints
{
    private const int MaxPlain = 0xFFFF, Max = 0x10FFFF;

    private readonly List<(int First, int Last)> _ranges = [];

    private CodePoints(IEnumerable<(int First, int Last)> ranges)
    {
        foreach (var (first, last) in ranges.Where(range => range.First <= range.Last).OrderBy(range => range.First))
        {
            if (_ranges is [.., var end] && first <= end.Last + 1) _ranges[^1] = (end.First, Math.Max(last, end.Last));
            else _ranges.Add((first, last));
        }
    }

    public static CodePoints Between(int first, int last) => new([(first, last)]);

    /// <param name="pairs">The first and the last character of each range.</param>
    public static CodePoints Of(string pairs) => new(pairs.Chunk(2).Select(pair => ((int)pair[0], (int)pair[1])));

    public static CodePoints Of(Func<UnicodeCategory, bool> isMember)
    {
        var members = Enumerable.Range(0, (int)UnicodeCategory.OtherNotAssigned + 1)
            .Select(category => isMember((UnicodeCategory)category)).ToArray();
        List<(int, int)> ranges = [];
        for (int point = 0, first = 0; point <= Max + 1; point++)
        {
            if (point <= Max && members[(int)CharUnicodeInfo.GetUnicodeCategory(point)]) continue;
            if (first < point) ranges.Add((first, point - 1));
            first = point + 1;
        }
        return new(ranges);
    }

    public static CodePoints operator |(CodePoints a, CodePoints b) => new([.. a._ranges, .. b._ranges]);

    public static CodePoints operator &(CodePoints a, CodePoints b) => ~(~a | ~b);

    public static CodePoints operator ~(CodePoints a) => new(
        a._ranges.Select(range => range.Last + 1).Prepend(0).Zip(a._ranges.Select(r => r.First - 1).Append(Max)));

    /// <summary>Adds the other case of each letter of ASCII.</summary>
    public CodePoints InBothCases() => new(_ranges.Concat(
        (this & Of("AZaz"))._ranges.Select(range => (range.First ^ ' ', range.Last ^ ' '))));

    /// <summary>Returns an expression of .NET that matches one member.</summary>
    public override string ToString()
    {
        var plain = (this & Between(0, MaxPlain) & ~Between(0xD800, 0xDFFF))._ranges;
        List<string> choices = plain is [] ? [] : [$"[{string.Concat(plain.Select(r => Range(r.First, r.Last)))}]"];
        foreach (var (first, last) in (this & Between(MaxPlain + 1, Max))._ranges)
        {
            var (from, to) = (char.ConvertFromUtf32(first), char.ConvertFromUtf32(last));
            choices.Add(Pairs(from[0], from[0], from[1], from[0] == to[0] ? to[1] : 0xDFFF));
            if (from[0] + 1 < to[0]) choices.Add(Pairs(from[0] + 1, to[0] - 1, 0xDC00, 0xDFFF));
            if (from[0] < to[0]) choices.Add(Pairs(to[0], to[0], 0xDC00, to[1]));
        }
        return choices is [] ? "(?!)" : $"(?:{string.Join('|', choices)})";

        static string Range(int first, int last) => $@"\u{first:X4}-\u{last:X4}";

        static string Pairs(int high, int lastHigh, int low, int lastLow) =>
            $"[{Range(high, lastHigh)}][{Range(low, lastLow)}]";
    }
}
