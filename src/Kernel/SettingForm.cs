using System.Globalization;

namespace Reference.Kernel;

/// <summary>Validates and normalizes the values of one type of setting. Config files and admin requests use the same
/// validators, so a value means the same in both.</summary>
/// <param name="allowed">Describes the valid values, to complete the error message "it must be …".</param>
/// <param name="read">Normalizes a trimmed value, or returns null if the value is invalid.</param>
internal sealed class SettingForm(string allowed, Func<string, string?> read)
{
    public static readonly SettingForm Text = new("text", value => value);

    public static readonly SettingForm Flag = new("true or false", value =>
        value.ToLowerInvariant() is ("true" or "false") and var word ? word : null);

    public static readonly SettingForm Real = Between("a number", double.MinValue, double.MaxValue);

    public static readonly SettingForm Ratio = Between("a number from 0 to 1", 0, 1);

    public string Allowed => allowed;

    /// <summary>Normalizes a value, for example <c>" TRUE"</c> to <c>true</c>. Returns null if the value is
    /// invalid.</summary>
    public string? Read(string value) => read(Trim(value));

    public static SettingForm Int(int min = int.MinValue, int max = int.MaxValue) => Long(min, max);

    public static SettingForm Long(long min = long.MinValue, long max = long.MaxValue) => new(
        (min, max) switch
        {
            (long.MinValue, long.MaxValue) => "a whole number",
            (int.MinValue, int.MaxValue) => "a whole number of 32 bits",
            (_, long.MaxValue) => $"a whole number of at least {min}",
            (long.MinValue or int.MinValue, _) => $"a whole number of at most {max}",
            _ => $"a whole number from {min} to {max}",
        },
        value => long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            && number >= min && number <= max && !value.Contains('\0')
                ? number.ToString(CultureInfo.InvariantCulture)
                : null);

    public static SettingForm OneOf(params string[] words) =>
        new($"one of {string.Join(", ", words)}", value => Array.IndexOf(words, value) >= 0 ? value : null);

    /// <summary>A comma-separated list. The list may be empty, but its items may not.</summary>
    public static SettingForm ListOf(string allowed, Func<string, bool> isItem) => new(allowed, value =>
    {
        var items = value.Split(',').Select(Trim).ToList();
        return value.Length == 0 || items.All(isItem) ? string.Join(',', items) : null;
    });

    /// <summary>Removes blanks and control characters from both ends, as Java's <c>trim</c> does.</summary>
    public static string Trim(string value)
    {
        var (start, end) = (0, value.Length);
        while (start < end && IsBlank(value[start])) start++;
        while (start < end && IsBlank(value[end - 1])) end--;
        return value[start..end];

        static bool IsBlank(char c) => c <= ' ' || char.IsWhiteSpace(c);
    }

    /// <summary>A decimal number in a range. As in Java, it may have an exponent, and end in <c>d</c> or <c>f</c>. The
    /// normalized value has neither, because brokers of older releases read only digits and a decimal point.</summary>
    private static SettingForm Between(string allowed, double min, double max) => new(allowed, value =>
    {
        var digits = value is [.., 'd' or 'D' or 'f' or 'F'] ? value[..^1] : value;
        const NumberStyles Style =
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        if (!double.TryParse(digits, Style, CultureInfo.InvariantCulture, out var number)) return null;
        if (!(number >= min && number <= max)) return null;
        return digits.All(c => char.IsAsciiDigit(c) || c == '.')
            ? digits
            : (number + 0).ToString("0.##############################", CultureInfo.InvariantCulture);
    });
}
