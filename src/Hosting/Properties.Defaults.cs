namespace Reference.Hosting;

public sealed partial class Properties
{
    /// <summary>Adds a key unless the file has it. Messages name the source, and the position in it.</summary>
    internal void AddIfMissing(string key, string value, string source, int position) =>
        _entries.TryAdd(key, new(value, source, position));
}
