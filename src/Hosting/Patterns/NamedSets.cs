namespace Reference.Hosting.Patterns;

/// <summary>The sets of characters that have a name in Java's regular expressions.</summary>
internal static class NamedSets
{
    /// <summary>In the order of <see cref="System.Globalization.UnicodeCategory"/>.</summary>
    private static readonly string[] Categories =
        "Lu Ll Lt Lm Lo Mn Mc Me Nd Nl No Zs Zl Zp Cc Cf Cs Co Pc Pd Ps Pe Pi Pf Po Sm Sc Sk So Cn".Split(' ');

    /// <summary>Returns the set of an escape such as <c>\d</c> or <c>\D</c>, or null if it is none.</summary>
    public static CodePoints? OfEscape(char letter) => letter switch
    {
        'd' => CodePoints.Of("09"),
        'w' => CodePoints.Of("09AZ__az"),
        's' => CodePoints.Of("\t\r  "),
        'h' => CodePoints.Of("\t\t  \u00A0\u00A0\u1680\u1680\u180E\u180E\u2000\u200A\u202F\u202F\u205F\u205F")
            | CodePoints.Of("\u3000\u3000"),
        'v' => CodePoints.Of("\n\r\u0085\u0085\u2028\u2029"),
        'D' or 'W' or 'S' or 'H' or 'V' => ~OfEscape(char.ToLowerInvariant(letter))!,
        _ => null,
    };

    /// <summary>Returns the set of <c>\p{name}</c>, or null unless it is a POSIX class or a general category.</summary>
    public static CodePoints? OfProperty(string name, bool ignoresCase)
    {
        if (Posix(name) is { } pairs) return ignoresCase ? CodePoints.Of(pairs).InBothCases() : CodePoints.Of(pairs);
        var prefix = Array.Find(["Is", "gc=", "general_category="], p => name.StartsWith(p, StringComparison.Ordinal));
        name = name[(prefix?.Length ?? 0)..];
        var members = name == "LC" || (ignoresCase && name is "Lu" or "Ll" or "Lt")
            ? Categories[..3]
            : Array.FindAll(Categories, category => category == name || category[..1] == name);
        return members is [] ? null : CodePoints.Of(category => members.Contains(Categories[(int)category]));
    }

    private static string? Posix(string name) => name switch
    {
        "Lower" => "az",
        "Upper" => "AZ",
        "ASCII" => "\0\u007F",
        "Alpha" => "AZaz",
        "Digit" => "09",
        "Alnum" => "09AZaz",
        "Punct" => "!/:@[`{~",
        "Graph" => "!~",
        "Print" => " ~",
        "Blank" => "\t\t  ",
        "Cntrl" => "\0\u001F\u007F\u007F",
        "XDigit" => "09AFaf",
        "Space" => "\t\r  ",
        _ => null,
    };
}
