namespace Reference.Hosting;

public sealed partial class Properties
{
    /// <summary>Adds a key unless the file has it. Messages name the source, and the position in it.</summary>
    internal void AddIfMissing(string key, string value, string source, int position) =>
        _entries.TryAdd(key, new(value, source, position));

    /// <summary>Sets a key from a source without lines, such as a variable, which messages then name.</summary>
    internal void Set(string key, string value, string source) => _entries[key] = new(value, source, -1);

    /// <summary>Returns a copy with the same keys, faults and warnings.</summary>
    internal Properties Copy()
    {
        var copy = new Properties(_source) { _isFile = _isFile };
        copy.Include(this);
        copy._warnings.AddRange(_warnings);
        return copy;
    }

    /// <summary>Removes a key, and returns its value.</summary>
    internal string? Take(string key) =>
        _entries.Remove(key, out var entry) && entry.Value is [_, ..] value ? value : null;
}
