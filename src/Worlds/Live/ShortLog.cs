using System.Globalization;

namespace Reference.Worlds.Live;

/// <summary>A shortened copy of a log from a running cluster. The copy has only a few entries, and serves as the
/// initial state of a simulation.</summary>
/// <param name="Leader">The leader's index in <c>Copies</c>, or −1 if there is no leader. A partition's leader may be a
/// broker that is down.</param>
/// <param name="MinInSync">The partition's min.insync.replicas setting, or 0 if the log belongs to the ZAB
/// ensemble.</param>
/// <param name="Copies">Each server's copy of the log.</param>
public sealed record ShortLog(int Leader, int MinInSync, ShortCopy[] Copies)
{
    public const string Prefix = "live-";

    private const int MaxCopies = 5, MaxEntries = 20, MaxNumber = 1_000_000;

    public bool IsEnsemble => MinInSync == 0;

    public int Epoch => Copies.Max(copy => copy.Epoch);

    /// <summary>Encodes the servers' shortened logs as a text that fits in a URL. The text also serves as the name of
    /// the simulation that starts from these logs.</summary>
    public string Name => $"{Prefix}{Leader + 1}.{MinInSync}" + string.Concat(Copies.Select(c =>
        $"-{(int)c.Role}.{(int)c.Eligibility}.{c.Epoch}.{c.Synced}.{c.Committed}"
        + string.Concat(c.Entries.Select(epoch => $".{epoch}"))));

    /// <summary>Decodes a simulation's initial log from the simulation's name. Returns null if the name doesn't encode
    /// a valid log.</summary>
    public static ShortLog? Parse(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal)) return null;
        int[][] parts = [.. name[Prefix.Length..].Split('-').Select(part => part.Split('.').Select(Number).ToArray())];
        if (parts.Any(part => part.Any(number => number is < 0 or > MaxNumber))) return null;
        if (parts is not [[var leader, var minInSync], _, ..] || parts.Length > 1 + MaxCopies) return null;
        if (leader >= parts.Length || parts[1..].Any(part => part.Length < 5)) return null;
        ShortCopy[] copies =
            [.. parts[1..].Select(p => new ShortCopy((CopyRole)p[0], (Eligibility)p[1], p[2], p[3], p[4], p[5..]))];
        return copies.All(IsPossible) ? new(leader - 1, minInSync, copies) : null;
    }

    private static int Number(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var n) ? n : -1;

    private static bool IsPossible(ShortCopy copy) =>
        Math.Max(copy.Synced, copy.Committed) <= copy.Entries.Length && copy.Entries.Length <= MaxEntries
        && copy.Entries.SequenceEqual(copy.Entries.Order());
}

/// <summary>A shortened copy of one server's log, taken from a running cluster. The copy has few enough entries to
/// serve as the starting point of a simulation.</summary>
/// <param name="Role">The server's role in replicating the log, such as leader or follower.</param>
/// <param name="Eligibility">Whether a broker may become the partition's leader.</param>
/// <param name="Epoch">The last epoch that the server has entered.</param>
/// <param name="Synced">The number of entries that are on disk.</param>
/// <param name="Committed">The number of entries that the server knows to be committed.</param>
/// <param name="Entries">The epoch of each entry.</param>
public sealed record ShortCopy(
    CopyRole Role, Eligibility Eligibility, int Epoch, int Synced, int Committed, int[] Entries)
{
    public bool IsUp => Role < CopyRole.Silent;
}

/// <summary>Says whether a replica is known to have all committed records of its partition.</summary>
public enum Eligibility
{
    None,
    InSync,

    /// <summary>The replica has left the ISR, but is still eligible to lead.</summary>
    Eligible,
}
