using System.Globalization;
using System.Text;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>Version 1 of the file <c>members</c>, which a server writes before it logs its first reconfig. The second
/// line has the ensemble's initial voters, which may differ from those in <c>zoo.cfg</c>, and the third line has their
/// checksum. The version stops older releases from opening a log that they can't read.</summary>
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

    /// <summary>Lets a server start although its config file lists other voters than its data folder. That is right for
    /// a new server that hasn't joined yet, and for a server that missed the first reconfig. A sole voter can't have
    /// missed a reconfig, so its file stays as it is.</summary>
    public static void Reconcile(IDisk disk, IEnumerable<int> listed)
    {
        var stored = IdsIn(ForeignFiles.TextOf(disk, StorageNames.Members).Split('\n')[0]);
        if (stored.Min.Value < 0 || stored.SetEquals(listed.Select(id => new NodeId(id)))) return;
        if (!disk.Exists(StorageNames.AcceptedEpoch) && !disk.Exists(StorageNames.CurrentEpoch))
            AtomicFile.Write(disk, StorageNames.Members, Encoding.ASCII.GetBytes($"{string.Join(',', listed)}\n"));
        else if (stored.Count > 1 && Recovery.EpochIn(disk, StorageNames.AcceptedEpoch) > 0) Write(disk, stored);
    }

    private static ImmutableSortedSet<NodeId> IdsIn(string line) => [.. line.Split(',')
        .Select(id => new NodeId(int.TryParse(id, CultureInfo.InvariantCulture, out var number) ? number : -1))];

    private static string TextOf(ImmutableSortedSet<NodeId> founders)
    {
        var line = string.Join(',', founders);
        return $"{FormatMark.First}{line}\n{EpochFile.ChecksumOf(line)}\n";
    }
}
