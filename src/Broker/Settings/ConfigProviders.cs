using System.Text.RegularExpressions;
using Reference.Hosting;

namespace Reference.Broker.Settings;

/// <summary>Replaces variables such as <c>${env:NAME}</c> in a broker's file, as Kafka's three providers do, so that
/// the file needs no secrets.</summary>
/// <remarks>Values from clients are never expanded. Otherwise a client could read the broker's files.</remarks>
internal sealed partial class ConfigProviders(Properties p)
{
    public static readonly ImmutableArray<Setting> Rows =
    [
        Setting.Obeyed(Key, null, "The names of providers, whose variables `${NAME:…}` are replaced in this file."),
        Setting.Obeyed($"{Key}.*.class", null, "Kafka's `EnvVarConfigProvider`, `FileConfigProvider` or "
            + "`DirectoryConfigProvider`, with its package."),
    ];

    private const string Key = "config.providers", Package = "org.apache.kafka.common.config.provider.";

    private readonly List<(string Key, string Fault)> _unreplaced = [];

    public void ReplaceAll()
    {
        var providers = p.List(Key, "");
        if (providers.Count == 0) return;
        foreach (var key in p.Keys.ToList())
            p.Rewrite(key, text => Variable().Replace(text, variable =>
                providers.Contains(variable.Groups["provider"].Value) ? ValueOf(key, variable) : variable.Value));
    }

    /// <summary>Taken literally, a variable would name a wrong folder, or be a password that everybody can
    /// guess.</summary>
    public void RefuseUnreplaced(Func<string, bool> hasEffect)
    {
        foreach (var (key, fault) in _unreplaced.Where(left => hasEffect(left.Key)))
            p.Report(key, $"{Properties.Shown(key)} has a variable that this server doesn't replace: {fault}");
    }

    private string ValueOf(string key, Match variable)
    {
        var (classKey, path, name) = ($"{Key}.{variable.Groups["provider"].Value}.class",
            variable.Groups["path"].Value, variable.Groups["name"].Value);
        try
        {
            return p.Find(classKey) switch
            {
                $"{Package}EnvVarConfigProvider" => Environment.GetEnvironmentVariable(name)
                    ?? throw new UserError($"the environment has no {name}"),
                $"{Package}FileConfigProvider" => Properties.ReadFile(path).FindEvenEmpty(name)
                    ?? throw new UserError($"{path} has no key {name}"),
                $"{Package}DirectoryConfigProvider" => File.ReadAllText(Path.Join(path, name)),
                _ => throw new UserError($"{classKey} must be {Package}EnvVarConfigProvider, FileConfigProvider or "
                    + "DirectoryConfigProvider"),
            };
        }
        catch (Exception e) when (e is UserError or IOException or UnauthorizedAccessException or ArgumentException)
        {
            _unreplaced.Add((key, Properties.Shown(e.Message)));
            return variable.Value;
        }
    }

    [GeneratedRegex(@"\$\{(?<provider>[^}:]*):(?:(?<path>[^}]*):)?(?<name>[^}:]*)\}")]
    private static partial Regex Variable();
}
