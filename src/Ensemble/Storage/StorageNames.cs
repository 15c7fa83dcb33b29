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

    /// <summary>Returns the zxid in the name of a log file or snapshot, or null if the name has another form.</summary>
    public static Zxid? ZxidOf(string name, string prefix)
    {
        if (!name.StartsWith(prefix, StringComparison.Ordinal)) return null;
        var digits = name.AsSpan(prefix.Length);
        return long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var zxid)
            ? new Zxid(zxid)
            : null;
    }
}
