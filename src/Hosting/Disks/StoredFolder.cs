namespace Reference.Hosting;

/// <summary>The names in a simulated folder. A power failure keeps any subset of their unflushed changes, which is all
/// that POSIX promises. An entry is a <see cref="StoredFile"/> or another folder.</summary>
internal sealed class StoredFolder
{
    private readonly List<(string? From, string? To, object Entry)> _unflushed = [];
    private readonly SortedDictionary<string, object> _flushed = new(StringComparer.Ordinal);
    private SortedDictionary<string, object> _current = new(StringComparer.Ordinal);

    /// <summary>Returns the folder with a path below this one.</summary>
    public StoredFolder At(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries)
        .Aggregate(this, (folder, name) => (StoredFolder)folder._current[name]);

    public void Add(string name, object entry) => Change((null, name, entry));

    /// <summary>Gives an entry another name, or deletes it if that is null.</summary>
    public void Rename(string from, string? to) => Change((from, to, _current[from]));

    public void Flush()
    {
        foreach (var change in _unflushed) Apply(change, _flushed);
        _unflushed.Clear();
    }

    /// <summary>Returns the paths that remain, each with its file, or with null for a folder.</summary>
    public List<KeyValuePair<string, StoredFile?>> LosePower(Func<bool> survives, string prefix = "")
    {
        _unflushed.RemoveAll(_ => !survives());
        Flush();
        _current = new(_flushed, StringComparer.Ordinal);
        List<KeyValuePair<string, StoredFile?>> paths = [];
        foreach (var (name, entry) in _current)
        {
            paths.Add(new(prefix + name, entry as StoredFile));
            if (entry is StoredFolder folder) paths.AddRange(folder.LosePower(survives, $"{prefix}{name}/"));
        }
        return paths;
    }

    /// <summary>A renamed entry leaves whichever name it has, since an earlier renaming may be lost.</summary>
    private static void Apply((string? From, string? To, object Entry) change, SortedDictionary<string, object> names)
    {
        if (change.From is not null && names.FirstOrDefault(name => name.Value == change.Entry).Key is { } old)
            names.Remove(old);
        if (change.To is not null) names[change.To] = change.Entry;
    }

    private void Change((string? From, string? To, object Entry) change)
    {
        _unflushed.Add(change);
        Apply(change, _current);
    }
}
