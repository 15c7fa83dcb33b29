using System.Buffers;

namespace Reference.Hosting;

/// <summary>Checks that an event loop's disk I/O doesn't grow with the data, that is, with the number or size of
/// numbered files such as segments. One work item may use two such files of each kind per directory, enough for a
/// segment roll, and may read each only as often as index lookups need.</summary>
/// <remarks>It is checked while <see cref="LoopRule.IsOn"/>.</remarks>
[Rule("LIMIT-LOOP-2")]
internal static class LoopBudget
{
    private const int MaxFiles = 2, MaxReads = 100;
    private const string Rule = "LIMIT-LOOP-2: an event loop does no work on a disk that grows with the data";

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    [ThreadStatic]
    private static Dictionary<string, int>? _readsOfFile, _filesOfKind;

    [ThreadStatic]
    private static bool _isLifted;

    private static bool Applies => LoopRule.IsOn && LoopScope.IsInsideAny && !_isLifted;

    /// <summary>Resets the budget for a new work item: an event, or one partition of a request.</summary>
    public static void Renew()
    {
        if (!LoopRule.IsOn) return;
        _readsOfFile?.Clear();
        _filesOfKind?.Clear();
    }

    /// <summary>Doesn't count this thread's calls until the result is disposed.</summary>
    public static Lifted Lift()
    {
        (var was, _isLifted) = (_isLifted, true);
        return new(was);
    }

    /// <summary>Counts a call that waits for the disk.</summary>
    /// <exception cref="InvariantBrokenException">The budget is spent. The message has the call's stack.</exception>
    public static void Count(string what, string path)
    {
        if (!Applies) return;
        if (!(_readsOfFile ??= []).TryGetValue(path, out var reads))
        {
            if (KindOf(path) is not { } kind) return;
            if (((_filesOfKind ??= [])[kind] = _filesOfKind.GetValueOrDefault(kind) + 1) > MaxFiles)
                LoopRule.Fail($"{Rule}, but it uses more than {MaxFiles} files like {kind}", what, path);
        }
        if ((_readsOfFile[path] = what == "read" ? reads + 1 : reads) > MaxReads)
            LoopRule.Fail($"{Rule}, but it reads a file more than {MaxReads} times", what, path);
    }

    /// <summary>Counts the listing of a folder as a use of each of its files.</summary>
    public static void CountListed(string folder, IReadOnlyList<string> names)
    {
        if (!Applies) return;
        foreach (var name in names) Count("list", $"{folder}/{name}");
    }

    /// <summary>Call this before I/O that grows with the data. It fails on an event loop even if the data is
    /// small.</summary>
    public static void AssertOutside(string what, string path)
    {
        if (Applies) LoopRule.Fail(Rule, what, path);
    }

    /// <summary>Returns a path with a star for the file's number, which is before the first dot or after the last.
    /// Returns null if the file has none.</summary>
    private static string? KindOf(string path)
    {
        var start = path.LastIndexOf('/') + 1;
        var (first, last) = (path.IndexOf('.', start), path.LastIndexOf('.'));
        if (start == 0 || first < 0) return null;
        return IsNumber(path.AsSpan(start..first)) ? $"{path[..start]}*{path[first..]}"
            : IsNumber(path.AsSpan(last + 1)) ? $"{path[..last]}.*"
            : null;

        static bool IsNumber(ReadOnlySpan<char> text) => !text.IsEmpty && !text.ContainsAnyExcept(HexDigits);
    }

    public readonly struct Lifted(bool was) : IDisposable
    {
        public void Dispose() => _isLifted = was;
    }
}
