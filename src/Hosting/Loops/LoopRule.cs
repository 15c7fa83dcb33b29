namespace Reference.Hosting;

/// <summary>Checks that an event loop never blocks on another thread's disk I/O. That I/O would look like background
/// work, so the stall would go undetected.</summary>
/// <remarks>An idle loop runs on any thread that posts to it, so almost any lock can block it. The check is therefore
/// stricter and simpler: no thread holds a lock during disk I/O. A real server tracks each <see cref="Gate"/>, and a
/// simulated one also each plain <c>lock</c>.</remarks>
internal static class LoopRule
{
    [ThreadStatic]
    private static int _locksHeld;

    /// <summary>Whether the rule is checked, for all servers of this process.</summary>
    public static bool IsOn { get; set; }

    /// <summary>Called with a violation before it is thrown, because the throwing task may never be awaited.</summary>
    public static Action<InvariantBrokenException>? Broken { get; set; }

    public static void NoteLock() => _locksHeld++;

    public static void NoteUnlock() => _locksHeld--;

    /// <summary>Precedes each call to a disk.</summary>
    /// <param name="what">The operation, such as "write".</param>
    /// <param name="path">The file or folder.</param>
    /// <exception cref="InvariantBrokenException">The rule forbids the call. The message has its stack.</exception>
    [Rule("LIMIT-LOOP-1")]
    public static void BeforeDiskCall(string what, string path)
    {
        if (IsOn && _locksHeld > 0) Fail("LIMIT-LOOP-1: no lock is held across a call to a disk", what, path);
    }

    public static void Fail(string rule, string what, string path)
    {
        var breach = new InvariantBrokenException(
            "a host", $"{rule}\n{Environment.StackTrace}", $"the call to {what} {path}");
        Broken?.Invoke(breach);
        throw breach;
    }
}
