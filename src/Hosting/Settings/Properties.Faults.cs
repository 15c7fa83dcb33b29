using System.Globalization;

namespace Reference.Hosting;

/// <summary>This part collects what is wrong with a file, so that one start tells the operator all of it.</summary>
public sealed partial class Properties
{
    private const int MaxShownLength = 400, MaxFaults = 100, MaxUnknownKeys = 200;

    private readonly List<string> _faults = [];
    private readonly List<string> _warnings = [];
    private int _gathering;

    /// <summary>What the operator should know about the file, though the server can start. Each is one line.</summary>
    internal IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Runs a function that reads settings. Meanwhile a wrong value yields its default instead of an
    /// exception.</summary>
    /// <exception cref="UserError">The file has faults. The message has one line for each.</exception>
    internal T Gather<T>(Func<T> read)
    {
        _gathering++;
        T result;
        try
        {
            result = Try(read, default!);
        }
        finally
        {
            _gathering--;
        }
        if (_gathering == 0) ThrowFaults();
        return result;
    }

    /// <summary>Runs a function, and reports its error as a fault of the file.</summary>
    internal T Try<T>(Func<T> read, T otherwise)
    {
        try
        {
            return read();
        }
        catch (UserError e)
        {
            Report(e);
            return otherwise;
        }
    }

    /// <summary>Notes a fault. Outside of <see cref="Gather"/>, throws it.</summary>
    internal void Report(UserError fault)
    {
        if (_gathering == 0) throw fault;
        _faults.Add(fault.Message);
    }

    internal void Report(string key, string fault) => Report(new UserError($"{Where(key)}: {fault}"));

    internal void Warn(string key, string warning)
    {
        var line = $"{Where(key)}: {warning}";
        if (!_warnings.Contains(line)) _warnings.Add(line);
    }

    /// <summary>Returns the error for a value that isn't allowed. The message names the file, the line, the key and the
    /// allowed values.</summary>
    public UserError Invalid(string key, string value, string allowed) =>
        new($"{Where(key)}: {Quote(key, value)} is refused: it must be {allowed}"
            + (value.Contains(" #", StringComparison.Ordinal) ? ". A comment needs a line of its own" : ""));

    /// <summary>Compares the file's keys with a table. It refuses those that ask for a protection that we lack, and
    /// warns of those that are unknown or have no meaning.</summary>
    /// <param name="table">The known keys.</param>
    /// <param name="whyUnused">Returns why an obeyed key has no effect in this file, or null if it has one.</param>
    /// <returns>The keys that the table knows and that have no effect.</returns>
    internal IReadOnlyList<string> Check(SettingTable table, Func<string, string?>? whyUnused = null)
    {
        List<(string Key, string Why)> ignored = [];
        var unknown = 0;
        foreach (var (key, entry) in _entries.OrderBy(e => e.Value.Line))
        {
            var row = table.Find(key);
            switch (row is { IsPattern: true } && entry.MayBeSecret ? null : row)
            {
                case null when ++unknown <= MaxUnknownKeys:
                    Warn(key, DescribeUnknown(key, table.Nearest(key), "it has no effect, and "));
                    break;
                case { Treatment: Treatment.Obeyed } when whyUnused?.Invoke(key) is { } why:
                    ignored.Add((key, why));
                    break;
                case { Treatment: Treatment.Obeyed, MayBeEmpty: false } when entry.Value.Length == 0:
                    Warn(key, $"{Shown(key)} has no value, so its default applies");
                    break;
                case { Treatment: Treatment.Obeyed } when Secrets.IsAssignedIn(entry.Value) && !Secrets.IsSecret(key):
                    Report(key, $@"{NameOf(key)} runs on into the line of a secret: remove the \ at the line's end");
                    break;
                case { Treatment: not Treatment.Obeyed } setting when IsHarmless(key, setting):
                    if (setting.Treatment == Treatment.Meaningless) ignored.Add((key, setting.Note));
                    break;
            }
        }
        if (unknown > MaxUnknownKeys) Warn("", $"{unknown - MaxUnknownKeys} more keys are unknown");
        var reasons = ignored.GroupBy(i => i.Why, i => NameOf(i.Key)).Select(g => $"{string.Join(", ", g)} ({g.Key})");
        if (ignored.Count > 0) Warn("", $"this server ignores these keys: {string.Join("; ", reasons)}");
        return [.. ignored.Select(i => i.Key).Order(StringComparer.Ordinal)];
    }

    /// <summary>Throws an error if the configuration contains an unknown key. A key is unknown if no part of the
    /// program has asked for its value.</summary>
    /// <param name="ignoredKeys">Keys that are allowed although they have no effect. If the file contains them, they
    /// are returned, so that the caller can warn about them.</param>
    public IReadOnlyList<string> RefuseUnknownKeys(IReadOnlySet<string> ignoredKeys) => Gather(() =>
    {
        var rest = Keys.Where(key => !_known.Contains(key)).ToList();
        foreach (var key in rest.Where(key => !ignoredKeys.Contains(key)))
            Report(key, DescribeUnknown(key, SettingTable.Nearest(key, _known.Concat(ignoredKeys)), ""));
        return rest;
    });

    /// <summary>Makes a text from a file safe for one line of a terminal or a log.</summary>
    internal static string Shown(string text)
    {
        var safe = text.Take(MaxShownLength).Select(c =>
            char.GetUnicodeCategory(c) is UnicodeCategory.Control or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator
                ? $@"\u{(int)c:x4}"
                : c.ToString());
        return string.Concat(safe) + (text.Length > MaxShownLength ? "..." : "");
    }

    /// <summary>Returns <c>key=value</c> for a message, or only the key if the value may be a secret.</summary>
    internal static string Quote(string key, string value) =>
        Secrets.IsSecret(key) || Secrets.MayContain(value) ? NameOf(key) : $"{NameOf(key)}={Shown(value)}";

    /// <summary>A key that lacks its separator runs on into its value, so a name ends where keys' characters
    /// do.</summary>
    private static string NameOf(string key) =>
        key.All(IsKeyCharacter) || !Secrets.MayContain(key)
            ? Shown(key)
            : Shown(string.Concat(key.TakeWhile(IsKeyCharacter))) + "...";

    private static bool IsKeyCharacter(char c) => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-';

    private bool IsHarmless(string key, Setting setting)
    {
        if (Find(key) is not { } value) return true;
        if (setting.Form is not null && Find(key, setting.Form) is null) return false;
        if (setting.Treatment != Treatment.Protection || !setting.Asks(value)) return true;
        Report(key, $"{Quote(key, value)} is refused: it asks for {setting.Note}, which this server doesn't have. "
            + (setting.Advice ?? "Remove the key only if you can do without that protection"));
        return false;
    }

    private string DescribeUnknown(string key, (string Name, bool IsNear)? nearest, string effect)
    {
        var isMisspelt = nearest is { IsNear: true } && !key.StartsWith(nearest.Value.Name, StringComparison.Ordinal);
        if (_entries[key].MayBeSecret && !isMisspelt)
            return "unknown key, which isn't shown because it may be part of a secret. "
                + @"Write key=value, and end a line with \ if its value goes on";
        return $"unknown key {NameOf(key)}: " + nearest switch
        {
            (var name, true) => $"did you mean {name}?",
            (var name, false) => $"{effect}the nearest known key is {name}",
            null => "remove it or correct its name",
        };
    }

    private void ThrowFaults()
    {
        if (_faults.Count == 0) return;
        var faults = _faults.Distinct().ToList();
        var more = faults.Count > MaxFaults ? $"\nand {faults.Count - MaxFaults} more faults" : "";
        throw new UserError(string.Join('\n', faults.Take(MaxFaults)) + more);
    }

    /// <summary>Names a key with its file and line, as the start of a message.</summary>
    internal string PlaceOf(string key) => $"{Where(key)}: {key}";

    private string Where(string key) => _entries.GetValueOrDefault(key) switch
    {
        null => Shown(_source),
        { Line: 0 } => $"{Shown(_source)} (--override)",
        { Line: < 0 } entry => Shown(entry.Source),
        var entry => $"{Shown(entry.Source)}:{entry.Line}",
    };
}
