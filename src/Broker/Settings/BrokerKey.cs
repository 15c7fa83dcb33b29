using System.Globalization;
using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>A key that the broker obeys, and the place of its value in <see cref="BrokerSettings"/>.</summary>
/// <param name="Row">The key's row in the table of all keys.</param>
/// <param name="Of">Returns the value that applies. It is null for a key that is only another way to give a
/// value.</param>
/// <param name="With">Stores the plain spelling of a value. It is null for a key that depends on others, which
/// <see cref="BrokerFile"/> reads together.</param>
internal sealed record BrokerKey(
    Setting Row, Func<BrokerSettings, string?>? Of, Func<BrokerSettings, string, BrokerSettings>? With)
{
    public string Name => Row.Name;

    /// <summary>Whether the value can change while the broker runs.</summary>
    public bool IsDynamic { get; init; }

    /// <summary>The key that this one gives a value to, unless the file has that key too.</summary>
    public string? StandsInFor { get; init; }

    public static string Spell(long number) => number.ToString(CultureInfo.InvariantCulture);

    public static string Spell(double number) => number.ToString(CultureInfo.InvariantCulture);

    public static string Spell(bool value) => value ? "true" : "false";
}
