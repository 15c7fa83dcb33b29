using System.Globalization;
using System.Text;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Version 1 of the file <c>members</c>, which a server writes once its <c>zoo.cfg</c> lists other voters,
/// or before it logs its first reconfig. The second line has the ensemble's initial voters, and the third line has
/// their checksum. The version stops older releases from opening a log that they can't read.</summary>
internal static class FoundersFile
{
    /// <summary>Returns the ensemble's initial voters, or null if the file still has version 0.</summary>
    /// <exception cref="CorruptFileException">The file is damaged.</exception>
    public static ImmutableSortedSet<NodeId>? Read(IDisk disk)
    {
        var text = ForeignFiles.TextOf(disk, StorageNames.Members);
        if (!text.StartsWith(FormatMark.First, StringComparison.Ordinal)) return null;
        return IdsIn(text.Split('\n')[1]) is var founders && text == TextOf(founders)
            ? founders
            : throw LogContent.Corrupt(disk, StorageNames.Members, 0, "the first voters fail their checksum");
    }

    [Rule("ZAB-DISK-8")]
    public static void Write(IDisk disk, ImmutableSortedSet<NodeId> founders) =>
        AtomicFile.Write(disk, StorageNames.Members, Encoding.ASCII.GetBytes(TextOf(founders)));

    /// <summary>Lets a server start although its config file lists other voters than its data folder. A folder that has
    /// been used keeps its voters, which this method returns as the founders to store. If it returns null and the file
    /// stays as it is, the caller refuses the folder.</summary>
    [Rule("ZAB-RECONF-11")]
    public static ImmutableSortedSet<NodeId>? Reconcile(IDisk disk, NodeId self, ImmutableSortedSet<NodeId> listed)
    {
        var stored = IdsIn(ForeignFiles.TextOf(disk, StorageNames.Members).Split('\n')[0]);
        if (stored.Min.Value < 0 || stored.SetEquals(listed)) return null;
        if (!disk.Exists(StorageNames.AcceptedEpoch) && Recovery.EpochIn(disk, StorageNames.CurrentEpoch) == 0)
        {
            AtomicFile.Write(disk, StorageNames.Members, Encoding.ASCII.GetBytes($"{string.Join(',', listed)}\n"));
            return null;
        }

        // Version 0 has no checksum, and a damaged list must not pass for an edit of the config file.
        var earlier = EarlierLines.Read(disk);
        if (!earlier.IsEmpty && !stored.SetEquals(earlier.Where(l => !l.IsObserver).Select(l => l.Node))) return null;
        if (!WasStandaloneWithAnotherId()) return stored;
        return listed.Count > 1 && listed.Contains(self) ? [self] : null;

        // An observer's folder also names one other voter, and so does a copy of a server that is still listed.
        bool WasStandaloneWithAnotherId() => stored.Count == 1 && stored.Min != self
            && (earlier.IsEmpty || (earlier.Length == 1 && !listed.Contains(stored.Min)))
            && Recovery.HasVoteIn(disk);
    }

    private static ImmutableSortedSet<NodeId> IdsIn(string line) => [.. line.Split(',')
        .Select(id => new NodeId(int.TryParse(id, CultureInfo.InvariantCulture, out var number) ? number : -1))];

    private static string TextOf(ImmutableSortedSet<NodeId> founders)
    {
        var line = string.Join(',', founders);
        return $"{FormatMark.First}{line}\n{EpochFile.ChecksumOf(line)}\n";
    }
}
