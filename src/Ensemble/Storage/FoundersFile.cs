using System.Globalization;
using System.Text;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.Storage;

/// <summary>The file <c>members</c> from its version 1 on, which a server writes before it stores a change of members.
/// Its second line has the ensemble's first voters, which needn't be those of <c>zoo.cfg</c>, and its third their
/// checksum. The version keeps older releases away from a log that they can't read.</summary>
internal static class FoundersFile
{
    /// <summary>Returns null if the file has version 0.</summary>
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

    /// <summary>Lets a server start with other members in its settings than at first: a joiner that hasn't found its
    /// ensemble yet, or a server that has missed the first change. The only voter can't have missed that.</summary>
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
