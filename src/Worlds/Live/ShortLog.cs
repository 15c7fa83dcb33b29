using System.Globalization;

namespace Reference.Worlds.Live;

/// <summary>A real log that was shortened to a few entries, so that a simulation can start with it.</summary>
/// <param name="Leader">The index of the leader's copy, or −1. The leader of a partition may be down.</param>
/// <param name="MinInSync">The setting min.insync.replicas of a partition, or 0 for the ensemble's history.</param>
/// <param name="Copies">The copy of each server.</param>
public sealed record ShortLog(int Leader, int MinInSync, ShortCopy[] Copies)
{
    public const string Prefix = "live-";

    private const int MostCopies = 5, MostEntries = 20, LargestNumber = 1_000_000;

    public bool IsEnsemble => MinInSync == 0;

    public int Epoch => Copies.Max(copy => copy.Epoch);

    /// <summary>The name of the simulation. It contains all data of this log, so a web address needs nothing
    /// else.</summary>
    public string Name => $"{Prefix}{Leader + 1}.{MinInSync}" + string.Concat(Copies.Select(c =>
        $"-{(int)c.Role}.{(int)c.Trust}.{c.Epoch}.{c.Synced}.{c.Committed}"
        + string.Concat(c.Entries.Select(epoch => $".{epoch}"))));

    /// <summary>Reads the log from the name of a simulation. Returns null if the name doesn't describe a log.</summary>
    public static ShortLog? Parse(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal)) return null;
        int[][] parts = [.. name[Prefix.Length..].Split('-').Select(part => part.Split('.').Select(Number).ToArray())];
        if (parts.Any(part => part.Any(number => number is < 0 or > LargestNumber))) return null;
        if (parts is not [[var leader, var minInSync], _, ..] || parts.Length > 1 + MostCopies) return null;
        if (leader >= parts.Length || parts[1..].Any(part => part.Length < 5)) return null;
        ShortCopy[] copies =
            [.. parts[1..].Select(p => new ShortCopy((CopyRole)p[0], (Trust)p[1], p[2], p[3], p[4], p[5..]))];
        return copies.All(IsPossible) ? new(leader - 1, minInSync, copies) : null;
    }

    private static int Number(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var n) ? n : -1;

    private static bool IsPossible(ShortCopy copy) =>
        Math.Max(copy.Synced, copy.Committed) <= copy.Entries.Length && copy.Entries.Length <= MostEntries
        && copy.Entries.SequenceEqual(copy.Entries.Order());
}

/// <summary>One server's copy of a shortened log.</summary>
/// <param name="Role">What the server does with this log.</param>
/// <param name="Trust">Whether a broker may become the partition's leader.</param>
/// <param name="Epoch">The last epoch that the server has entered.</param>
/// <param name="Synced">The number of entries that are on disk.</param>
/// <param name="Committed">The number of entries that the server knows to be committed.</param>
/// <param name="Entries">The epoch of each entry.</param>
public sealed record ShortCopy(CopyRole Role, Trust Trust, int Epoch, int Synced, int Committed, int[] Entries)
{
    public bool Runs => Role < CopyRole.Silent;
}

/// <summary>Says whether a replica is known to have all committed records of its partition.</summary>
public enum Trust
{
    None,
    InSync,

    /// <summary>The replica has left the ISR, but is still eligible to lead.</summary>
    Eligible,
}
