namespace Reference.Hosting;

/// <summary>Reports that the operating system couldn't read or write a file or folder. The message names the file and
/// the problem, and says what the operator can do.</summary>
public sealed class DiskException : IOException
{
    private const string ThenRestart = "then start this process again";
    private const string OrAnother = "or configure another folder";
    private const string NothingLost = "nothing that was acknowledged is lost";
    private const string NotAFolder = "a file is where a folder must be";
    private const string MaybeBroken = "the disk may be broken: see the kernel's log (dmesg)";

    private DiskException(string path, string what, string remedy, Exception cause)
        : base($"{path}: {what}. {remedy}", cause) => HResult = cause.HResult;

    /// <summary>Whether a write failed because the disk is full, or because a quota or a limit for the file's size is
    /// reached. Existing data isn't damaged.</summary>
    public bool IsFull =>
        (Errno)CodeOf(InnerException!) is Errno.NoSpace or Errno.WindowsDiskFull or Errno.Quota or Errno.TooLarge;

    /// <summary>Returns an exception that tells the operator what is wrong with a file or folder, and what to
    /// do.</summary>
    [Rule("LIMIT-DISK-1")]
    public static DiskException Of(string path, Exception cause)
    {
        var (what, remedy) = Explain(cause);
        return new(path, what, remedy, cause);
    }

    /// <summary>Returns an exception that tells the operator why a folder can't be created, and what to do.</summary>
    public static DiskException OfFolder(string path, Exception cause)
    {
        for (var above = path; above is not null; above = Path.GetDirectoryName(above))
            if (File.Exists(above))
                return new(above, NotAFolder, $"Move the file away, {ThenRestart}, {OrAnother}", cause);
        return cause is FileNotFoundException or DirectoryNotFoundException
            ? new(path, "the folder can't be made there", "Configure another folder", cause)
            : Of(path, cause);
    }

    /// <summary>Returns whether <c>e</c> should be wrapped in a <see cref="DiskException"/>, whose message explains the
    /// problem to the operator. Returns false for a missing file, because the caller handles that case.</summary>
    public static bool CanExplain(Exception e) =>
        e is UnauthorizedAccessException or ArgumentOutOfRangeException
        || e is IOException and not (DiskException or FileNotFoundException or DirectoryNotFoundException);

    private static (string What, string Remedy) Explain(Exception e) => (Errno)CodeOf(e) switch
    {
        Errno.NoSpace or Errno.WindowsDiskFull =>
            ("the disk is full", $"Free some space, {ThenRestart}: {NothingLost}"),
        Errno.Quota =>
            ("the disk quota is used up", $"Free some space or raise the quota, {ThenRestart}: {NothingLost}"),
        Errno.TooLarge =>
            ("the file may not grow further",
            $"Raise the limit (ulimit -f, or LimitFSIZE= in a systemd unit), {ThenRestart}: {NothingLost}"),
        Errno.ReadOnly =>
            ("its file system is read-only",
            $"Mount it for writing, {ThenRestart}, {OrAnother}. If nobody made it read-only, {MaybeBroken}"),
        Errno.NoPermission or Errno.NotPermitted =>
            ($"user {Posix.UserName} has no permission to read and write there",
            $"Give the folder to that user (chown), or run as its owner (user: in a compose file), {ThenRestart}, "
            + OrAnother),
        Errno.ProcessFiles or Errno.SystemFiles =>
            ("too many files are open", Descriptors.Remedy),
        Errno.InputOutput =>
            ("the disk reports an input/output error", char.ToUpperInvariant(MaybeBroken[0]) + MaybeBroken[1..]),
        Errno.Exists or Errno.NotFolder =>
            (NotAFolder, $"Move the file away, {ThenRestart}, {OrAnother}"),
        _ => (e.Message, "Solve this problem, " + ThenRestart),
    };

    /// <summary>Returns the operating system's error code for an exception.</summary>
    /// <remarks>If a permission is missing, .NET stores this code in the inner exception.</remarks>
    private static int CodeOf(Exception e) => e switch
    {
        UnauthorizedAccessException => e.InnerException?.HResult ?? (int)Errno.NoPermission,
        ArgumentOutOfRangeException => (int)Errno.TooLarge,     // .NET reports a file that is too large in this way
        { HResult: (int)Errno.MacQuota } when OperatingSystem.IsMacOS() => (int)Errno.Quota,
        _ => e.HResult,
    };

    /// <summary>Operating system error codes for failed file operations. Most are the same on Linux and macOS.
    /// </summary>
    private enum Errno
    {
        NotPermitted = 1,
        InputOutput = 5,
        NoPermission = 13,
        Exists = 17,
        NotFolder = 20,
        SystemFiles = 23,
        ProcessFiles = 24,
        TooLarge = 27,
        NoSpace = 28,
        ReadOnly = 30,
        MacQuota = 69,
        Quota = 122,
        WindowsDiskFull = unchecked((int)0x80070070),
    }
}
