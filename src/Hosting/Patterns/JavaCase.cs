using System.Text.RegularExpressions;

namespace Reference.Hosting.Patterns;

/// <summary>Changes the case of a text as Java does, where one letter can become two. Both functions return null for
/// the rare texts whose result needs Java's tables.</summary>
internal static partial class JavaCase
{
    public static string? Upper(string text) => NeedsTables().IsMatch(text)
        ? null
        : text.Replace("ß", "SS").Replace('ı', 'I').Replace('ſ', 'S').ToUpperInvariant();

    public static string? Lower(string text) => UnclearSigma().IsMatch(text)
        ? null
        : FinalSigma().Replace(text, "ς").Replace("İ", "i\u0307").ToLowerInvariant();

    /// <summary>Ligatures, letters with accents that no capital has, and two whose capitals are newer than Java
    /// 17.</summary>
    [GeneratedRegex(@"[\u0149\u019B\u01F0\u0264\u0390\u03B0\u0587\u1E96-\u1E9A\u1F50-\u1FFC\uFB00-\uFB17]")]
    private static partial Regex NeedsTables();

    [GeneratedRegex(@"(?<=[\p{Lu}\p{Ll}])Σ(?![\p{Lu}\p{Ll}])")]
    private static partial Regex FinalSigma();

    /// <summary>A sigma of which only Java's rules for words can tell whether it ends one.</summary>
    [GeneratedRegex(@"Σ(?![\p{Lu}\p{Ll} ,=@]|\z)|(?<![\p{Lu}\p{Ll} ,=@]|\A)Σ(?![\p{Lu}\p{Ll}])")]
    private static partial Regex UnclearSigma();
}
