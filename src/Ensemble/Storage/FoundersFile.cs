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
        if (stored.Count > 1 || stored.Min == self || earlier.Length > 1 || !Recovery.HasVoteIn(disk)) return stored;

        RequireNewIdIsSafe(disk, stored.Min, hadLine: !earlier.IsEmpty, listed);
        return listed.Count > 1 && listed.Contains(self) ? [self] : null;
    }

    /// <summary>A server that was alone may take its folder to another id. But an observer's folder also names one
    /// other voter, and so does a copy of a server that is still listed. Either would found a second
    /// ensemble.</summary>
    private static void RequireNewIdIsSafe(IDisk disk, NodeId voter, bool hadLine, ImmutableSortedSet<NodeId> listed)
    {
        if (hadLine && listed.Contains(voter))
            throw new UserError($"{disk.Root}: this folder was server {voter}'s: give it that id. If it is a copy, "
                + "give this server an empty dataDir instead");

        // Only a server that is alone runs without the file myid.
        if (hadLine || !disk.Exists(StorageNames.MyId) || EarlierLines.HasMark(disk, EarlierLines.StandaloneMark))
            return;
        throw new UserError($"{disk.Root} holds the data of the ensemble of servers {voter}, and doesn't show whether "
            + $"it was that server's or an observer's. If it was server {voter}'s, give it that id. Or start once with "
            + "the old lines and the old myid, if there was one, and then edit them");
    }

    private static ImmutableSortedSet<NodeId> IdsIn(string line) => [.. line.Split(',')
        .Select(id => new NodeId(int.TryParse(id, CultureInfo.InvariantCulture, out var number) ? number : -1))];

    private static string TextOf(ImmutableSortedSet<NodeId> founders)
    {
        var line = string.Join(',', founders);
        return $"{FormatMark.First}{line}\n{EpochFile.ChecksumOf(line)}\n";
    }
}
