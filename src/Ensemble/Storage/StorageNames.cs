using System.Globalization;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>The names of the files in an ensemble server's data folder. Where Apache ZooKeeper has an equivalent file,
/// the name is the same.</summary>
public static class StorageNames
{
    public const string Folder = "version-2", Temporary = ".tmp";
    public const string AcceptedEpoch = Folder + "/acceptedEpoch", CurrentEpoch = Folder + "/currentEpoch";
    public const string LogEnd = Folder + "/logEnd", Initialize = "initialize";
    public const string MyId = "myid", Members = Folder + "/members", Lock = "lock";
    internal const string LogDir = Folder + "/logDir", LogOwner = Folder + "/owner", LogPrefix = Folder + "/log.";
    internal const string Committed = Folder + "/committed", EnsembleId = Folder + "/ensembleId";
    internal const string EarlyCrashes = Folder + "/earlyCrashes";

    /// <summary>Returns the zxid in the name of a log file or snapshot, or null if the name has another form.</summary>
    public static Zxid? ZxidOf(string name, string prefix)
    {
        if (!name.StartsWith(prefix, StringComparison.Ordinal)) return null;
        var digits = name.AsSpan(prefix.Length);
        return long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var zxid)
            && digits.SequenceEqual(zxid.ToString("x", CultureInfo.InvariantCulture))
            ? new Zxid(zxid)
            : null;
    }

    /// <summary>Returns whether a path in <see cref="Folder"/> is one that a server gives to its files.</summary>
    internal static bool IsData(string path) =>
        path is Members or EnsembleId or LogDir or LogOwner or Settings.EarlierLines.Name || IsState(path);

    /// <summary>Returns whether a path names a part of the server's state, not of the folder's identity.</summary>
    internal static bool IsState(string path) => path is AcceptedEpoch or CurrentEpoch or LogEnd or Committed
        || (ZxidOf(path, LogPrefix) ?? ZxidOf(path, Folder + "/snapshot.")) is not null;

    /// <summary>Returns whether a path is one under which a server writes a file before it renames it.</summary>
    internal static bool IsTemporary(string path) =>
        ((string[])[Temporary, ".install" + Temporary]).Any(suffix =>
            path.EndsWith(suffix, StringComparison.Ordinal) && IsData(path[..^suffix.Length]));
}
