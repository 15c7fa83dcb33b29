using System.Globalization;

namespace Reference.Hosting.Patterns;

/// <summary>This part reads what matches one character: a literal, an escape or a class.</summary>
internal sealed partial class PatternReader
{
    /// <summary>Reads what follows a <c>[</c>. A <c>^</c> negates all of it, and <c>&amp;&amp;</c> binds less than
    /// the union.</summary>
    private CodePoints ReadClass() => Nested(() =>
    {
        var isNegated = Take("^");
        var all = ReadUnion(isFirst: true);
        while (Take("&&")) all &= ReadUnion(isFirst: false);
        Take("]");
        return isNegated ? ~all : all;
    });

    private CodePoints ReadUnion(bool isFirst)
    {
        if (Sees("&&") || (!isFirst && (Sees("&") || Sees("]")))) throw Unsupported("&& without a set on each side");
        var union = CodePoints.Of("");
        do
        {
            if (IsAtEnd()) throw Fault("a class lacks its ]");
            union |= Take("[") ? ReadClass() : ReadNamedSet() ?? ReadRange(isInClass: true);
        }
        while (!Sees("]") && !Sees("&&"));
        return union;
    }

    private CodePoints? ReadNamedSet()
    {
        if (!Sees(@"\") || _at + 1 == text.Length) return null;
        if (Sees(@"\v-")) throw Unsupported(@"\v before -");
        var letter = text[_at + 1];
        if (NamedSets.OfEscape(letter) is { } set && Take($@"\{letter}")) return set;
        if (!Take(@"\p") && !Take(@"\P")) return null;
        var name = Take("{") ? ReadUpTo('}') : _at < text.Length ? $"{text[_at++]}" : "";
        var named = NamedSets.OfProperty(name, Has(Flags.IgnoreCase)) ?? throw Unsupported($@"\{letter}{{{name}}}");
        return letter == 'P' ? ~named : named;
    }

    private CodePoints ReadRange(bool isInClass)
    {
        var first = ReadCharacter();
        var last = isInClass && !Sees("-]") && !Sees("-[") && Take("-") ? ReadCharacter() : first;
        var range = first <= last ? CodePoints.Between(first, last) : throw Fault("a range ends before it begins");
        return Has(Flags.IgnoreCase) ? range.InBothCases() : range;
    }

    private int ReadCharacter()
    {
        if (IsAtEnd()) throw Fault("a class lacks its ]");
        var isEscape = Take(@"\");
        if (_at == text.Length) throw Fault("a backslash is the last character");
        var point = char.IsSurrogatePair(text, _at) ? char.ConvertToUtf32(text, _at++) : text[_at];
        var letter = text[_at++];
        if (isEscape && char.IsAsciiLetterOrDigit(letter)) point = ReadEscape(letter);
        return point is >= 0xD800 and <= 0xDFFF ? throw Unsupported("half of a surrogate pair") : point;
    }

    private int ReadEscape(char letter) => letter switch
    {
        _ when "tnrfae".IndexOf(letter) is >= 0 and var index => "\t\n\r\f\a\e"[index],
        '0' => ReadNumber(8, 1, DigitAt(8) <= 3 ? 3 : 2),
        'c' when _at < text.Length && char.IsAscii(text[_at]) && text[_at] != '\\' => text[_at++] ^ 64,
        'x' when !Take("{") => ReadNumber(16, 2, 2),
        'x' => ReadNumber(16, 1, 7) is <= 0x10FFFF and var point && Take("}") ? point : throw Fault(@"\x is malformed"),
        'u' => (char)ReadNumber(16, 4, 4) is var high && char.IsHighSurrogate(high) && Take(@"\u")
            && (char)ReadNumber(16, 4, 4) is var low && char.IsLowSurrogate(low)
                ? char.ConvertToUtf32(high, low)
                : high,
        _ => throw Unsupported($@"\{letter}"),
    };

    private int ReadNumber(int radix, int minDigits, int maxDigits)
    {
        var (number, start) = (0, _at);
        for (; _at - start < maxDigits && DigitAt(radix) is { } digit; _at++) number = (radix * number) + digit;
        return _at - start >= minDigits ? number : throw Fault("an escape lacks a digit");
    }

    private int? DigitAt(int radix) =>
        _at < text.Length && char.IsAsciiHexDigit(text[_at])
        && int.Parse(text.AsSpan(_at, 1), NumberStyles.HexNumber, CultureInfo.InvariantCulture) is var digit
        && digit < radix ? digit : null;
}
