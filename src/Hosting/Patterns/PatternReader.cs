using System.Globalization;
using System.Text;

namespace Reference.Hosting.Patterns;

/// <summary>Translates one of Java's regular expressions into .NET's language. The result has no flags and no named
/// groups, since .NET numbers those last.</summary>
internal sealed partial class PatternReader(string text)
{
    private const int MaxDepth = 100;
    private const string LineEnd = @"[\n\r\u0085\u2028\u2029]", OutsideCrLf = @"(?!(?<=\r)\n)";

    private readonly HashSet<int> _closed = [], _referred = [], _unreliable = [];
    private int _at, _depth;
    private Flags _flags;
    private bool _isQuoting, _looksBehind;

    /// <summary>In the order of their letters, <c>idms</c>.</summary>
    [Flags]
    private enum Flags { IgnoreCase = 1, UnixLines = 2, Multiline = 4, DotAll = 8 }

    public int GroupCount { get; private set; }

    public Dictionary<string, int> Names { get; } = [];

    /// <summary>As in Java 17, a word's letters and digits are those of Unicode, with their accents.</summary>
    private static string WordBoundary
    {
        get
        {
            if (field is not null) return field;
            var letter = NamedSets.OfProperty("L", false)! | NamedSets.OfProperty("Nd", false)!;
            var mark = NamedSets.OfProperty("Mn", false);
            var (before, after) = ($"_|{letter}{mark}*", $"_|{letter}|(?<={letter}{mark}*){mark}");
            return field = $"(?:(?<={before})(?!{after})|(?<!{before})(?={after}))";
        }
    }

    /// <exception cref="FormatException">The expression is malformed, or uses what isn't supported.</exception>
    public string Translate()
    {
        var all = ReadChoices();
        if (_at < text.Length) throw Fault("a ) closes no group");
        foreach (var group in _referred) RefuseIfUnreliable(group);
        return all.Text;
    }

    /// <summary>In some groups, Java keeps what an abandoned attempt has captured.</summary>
    public int RefuseIfUnreliable(int group) => _unreliable.Contains(group)
        ? throw new FormatException($"a reference to group {group} isn't supported, because that stands within a "
            + "look-around, an atomic or possessive part, or a repeated group of fixed length")
        : group;

    private Part ReadChoices()
    {
        List<Part> choices = [ReadSequence()];
        while (Take("|")) choices.Add(ReadSequence());
        return new(string.Join('|', choices.Select(c => c.Text)), choices.Exists(c => c.MayBeEmpty),
            IsRigid: choices is [{ IsRigid: true }]);
    }

    private Part ReadSequence()
    {
        var (all, mayBeEmpty, isRigid) = (new StringBuilder(), true, true);
        while (!IsAtEnd() && !Sees("|") && !Sees(")"))
        {
            var groups = GroupCount;
            if (ReadAtom() is not { } atom) continue;
            var part = ReadRepetition(atom, firstGroup: groups + 1);
            all.Append(part.Text);
            (mayBeEmpty, isRigid) = (mayBeEmpty && part.MayBeEmpty, isRigid && part.IsRigid);
        }
        return new($"{all}", mayBeEmpty, isRigid);
    }

    private Part ReadRepetition(Part atom, int firstGroup)
    {
        (int Min, int? Max)? times =
            Take("?") ? (0, 1) : Take("*") ? (0, null) : Take("+") ? (1, null) : Take("{") ? ReadBounds() : null;
        if (times is not var (min, max)) return atom;
        var isLazy = Take("?");
        var isPossessive = !isLazy && Take("+");

        // The two engines differ in when an empty round ends a loop.
        if (atom.MayBeEmpty && max != 1) throw Unsupported("repeating what can be empty");
        if (isPossessive) Doubt(firstGroup);
        else if (atom.IsRigid && (min, max) != (0, 1)) Doubt(atom.Captures ? firstGroup + 1 : firstGroup);
        if (_looksBehind && (isPossessive || max is null)) throw Unsupported("an open or possessive look-behind");
        var round = isPossessive ? $"(?>{atom.Text})" : $"(?:{atom.Text})";
        var repeated = $"{round}{{{min},{max}}}{(isLazy ? "?" : "")}";
        return new(isPossessive ? $"(?>{repeated})" : repeated, min == 0 || atom.MayBeEmpty,
            atom.IsRigid && min == max);
    }

    private (int Min, int? Max) ReadBounds()
    {
        var bounds = ReadUpTo('}').Split(',').Select(bound => bound == "" ? null
            : int.TryParse(bound, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n < int.MaxValue ? n
            : (int?)-1).ToArray();
        return bounds is [>= 0] or [>= 0, _] && !(bounds[^1] < bounds[0])
            ? (bounds[0]!.Value, bounds[^1])
            : throw Fault("a repetition must have the form {2}, {2,} or {2,5}");
    }

    /// <summary>Returns null for a group that only sets flags.</summary>
    private Part? ReadAtom()
    {
        if (Take("(")) return ReadGroup();
        if (Take("[")) return new($"{ReadClass()}", false);
        if (Take(".")) return new($"{~CodePoints.Of(LineEnds())}", false);
        if (Sees("?") || Sees("*") || Sees("+") || Sees("{")) throw Fault($"{text[_at]} follows nothing to repeat");
        if (ReadAnchor() is { } anchor) return new(anchor, true);
        if (ReadBackReference() is { } group) return new($@"\k<{group}>", true);
        return new($"{ReadNamedSet() ?? ReadRange(isInClass: false)}", false);

        string LineEnds() =>
            Has(Flags.DotAll) ? "" : Has(Flags.UnixLines) ? "\n\n" : "\n\n\r\r\u0085\u0085\u2028\u2029";
    }

    private string? ReadAnchor()
    {
        var (isUnix, isMultiline) = (Has(Flags.UnixLines), Has(Flags.Multiline));
        if (Take(@"\A") || (!isMultiline && Take("^"))) return @"\A";
        if (Take(@"\z")) return @"\z";
        if (Take(@"\Z") || (!isMultiline && Take("$")))
            return isUnix ? @"(?=\n?\z)" : $@"(?=(?:\r\n|{LineEnd})?\z){OutsideCrLf}";
        if (Take("^")) return isUnix ? @"(?!\z)(?<=\A|\n)" : $@"(?!\z)(?<=\A|{LineEnd}){OutsideCrLf}";
        if (Take("$")) return isUnix ? @"(?=\n|\z)" : $@"(?={LineEnd}|\z){OutsideCrLf}";
        if (Take(@"\b{g}")) throw Unsupported(@"\b{g}");
        return Take(@"\b") ? WordBoundary : Take(@"\B") ? $"(?!{WordBoundary})" : null;
    }

    private int? ReadBackReference()
    {
        int group;
        if (Take(@"\k<")) group = Names.GetValueOrDefault(ReadUpTo('>'), int.MaxValue);
        else if (!_isQuoting && text.AsSpan(_at) is ['\\', >= '1' and <= '9' and var first, ..])
        {
            for ((group, _at) = (first - '0', _at + 2); DigitAt(10) is { } d && (10 * group) + d <= GroupCount; _at++)
                group = (10 * group) + d;
        }
        else return null;
        if (!_closed.Contains(group)) throw Fault("a back reference names no group that has ended");
        _referred.Add(group);
        return Has(Flags.IgnoreCase) || _looksBehind
            ? throw Unsupported("a back reference under (?i) or in a look-behind")
            : group;
    }

    private Part? ReadGroup()
    {
        var (flags, lookedBehind, groups) = (_flags, _looksBehind, GroupCount);
        var special = Array.Find(["?=", "?!", "?<=", "?<!", "?>"], Take);
        var captures = special is null && (!Sees("?") || Sees("?<"));
        if (captures) GroupCount++;
        if (captures && Take("?<")) Name(ReadUpTo('>'));
        if (!captures && special is null && !ReadFlags()) return null;
        if (special is "?>" && _looksBehind) throw Unsupported("an atomic group in a look-behind");

        _looksBehind |= special is "?<=" or "?<!";
        var inner = Nested(ReadChoices);
        if (!Take(")")) throw Fault("a group lacks its )");
        if (special is not null) Doubt(groups + 1);
        if (captures) _closed.Add(groups + 1);
        (_flags, _looksBehind) = (flags, lookedBehind);
        var translated = $"({special ?? (captures ? "" : "?:")}{inner.Text})";
        return special is null or "?>" ? inner with { Text = translated, Captures = captures } : new(translated, true);
    }

    private void Doubt(int firstGroup) =>
        _unreliable.UnionWith(Enumerable.Range(firstGroup, GroupCount + 1 - firstGroup));

    private void Name(string name)
    {
        if (name == "" || !char.IsAsciiLetter(name[0]) || !name.All(char.IsAsciiLetterOrDigit))
            throw Fault("a group's name must be a letter, followed by letters and digits");
        if (!Names.TryAdd(name, GroupCount)) throw Fault($"two groups have the name {name}");
    }

    /// <summary>Reads <c>?i-s)</c> or <c>?i-s:</c>, and returns whether it was the second.</summary>
    private bool ReadFlags()
    {
        Take("?");
        for (var sets = true; !Take(")"); _at++)
        {
            if (Take(":")) return true;
            if (_at == text.Length) throw Fault("a group lacks its )");
            if (sets && text[_at] == '-') sets = false;
            else if ("idms".IndexOf(text[_at]) is >= 0 and var bit)
                _flags = sets ? _flags | (Flags)(1 << bit) : _flags & ~(Flags)(1 << bit);
            else throw Unsupported($"(?{text[_at]}");
        }
        return false;
    }

    private T Nested<T>(Func<T> read)
    {
        if (++_depth > MaxDepth) throw Unsupported($"nesting more than {MaxDepth} levels");
        var inner = read();
        _depth--;
        return inner;
    }

    private bool Has(Flags flag) => (_flags & flag) != 0;

    /// <summary>Steps over <c>\Q</c> and <c>\E</c>, between which no character has a meaning.</summary>
    private bool IsAtEnd()
    {
        while (text.AsSpan(_at).StartsWith(_isQuoting ? @"\E" : @"\Q")) (_isQuoting, _at) = (!_isQuoting, _at + 2);
        return _at == text.Length;
    }

    private bool Sees(string syntax) => !IsAtEnd() && !_isQuoting && text.AsSpan(_at).StartsWith(syntax);

    private bool Take(string syntax)
    {
        if (!Sees(syntax)) return false;
        _at += syntax.Length;
        return true;
    }

    private string ReadUpTo(char end)
    {
        var (start, found) = (_at, text.IndexOf(end, _at));
        _at = found >= 0 ? found + 1 : throw Fault($"a {end} is missing");
        return text[start..found];
    }

    private FormatException Fault(string what) => new($"{what}, near character {_at}");

    private FormatException Unsupported(string what) => Fault($"{what} isn't supported");

    /// <param name="Text">The translation.</param>
    /// <param name="MayBeEmpty">Whether it can match the empty text.</param>
    /// <param name="IsRigid">Whether it has no choice of how to match.</param>
    /// <param name="Captures">Whether it is a capturing group.</param>
    private readonly record struct Part(string Text, bool MayBeEmpty, bool IsRigid = true, bool Captures = false);
}
