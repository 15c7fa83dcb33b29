using System.Globalization;

namespace Reference.Wire.Protocol;

/// <summary>A range of API versions that includes both ends. Kafka's message definitions write such a range as
/// <c>3+</c>, <c>0-12</c> or <c>7</c>.</summary>
public readonly record struct Versions(short First, short Last)
{
    public static readonly Versions None = new(short.MaxValue, -1);

    public bool Contains(short version) => version >= First && version <= Last;

    /// <summary>Parses a range such as <c>3+</c>, <c>0-12</c> or <c>7</c>.</summary>
    public static Versions Parse(string text)
    {
        if (text.EndsWith('+')) return new(Number(text.AsSpan(..^1)), short.MaxValue);
        var dash = text.IndexOf('-');
        return dash < 0
            ? new(Number(text), Number(text))
            : new(Number(text.AsSpan(..dash)), Number(text.AsSpan(dash + 1)));
    }

    private static short Number(ReadOnlySpan<char> digits) =>
        short.Parse(digits, NumberStyles.None, CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public override string ToString()
    {
        if (Last < First) return "none";
        if (Last == short.MaxValue) return $"{First}+";
        return First == Last ? $"{First}" : $"{First}-{Last}";
    }
}
