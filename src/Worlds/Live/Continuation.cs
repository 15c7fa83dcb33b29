using Reference.Checking;
using Reference.Checking.Playing;

namespace Reference.Worlds.Live;

/// <summary>Converts the observed state of a replicated log in a real cluster into the initial state of a
/// simulation.</summary>
/// <remarks>The simulation keeps only a few log entries: the last committed entry, each replica's last entry, and each
/// ensemble server's last entry on disk. In the epochs of these entries, the simulation also keeps each replica's last
/// entry of the epoch, because logs can diverge there. A replica that is ahead of another replica in the real cluster
/// is still ahead in the simulation.</remarks>
public sealed class Continuation
{
    private readonly ReplicatedLog _log;
    private readonly LogPosition[] _kept, _committed;
    private readonly LogCopy? _leader;

    public Continuation(ReplicatedLog log)
    {
        _log = log;
        _leader = log.Term is { } term ? log.Copies.FirstOrDefault(copy => copy.Id == term.Leader) : log.Leader;
        _kept = EntriesToKeep(log);
        var informed = log.Copies.First(copy => copy.Committed == log.Committed);
        _committed = [.. _kept.Where(entry => !entry.IsAfter(log.Committed)
            && informed.Has(entry, log.Copies.Any(copy => copy.Committed == entry)))];
    }

    public ShortLog Start =>
        new(Array.IndexOf(_log.Copies, _leader), _log.Term?.MinInSync ?? 0, [.. _log.Copies.Select(Shorten)]);

    /// <summary>A text that tells the user how the simulation differs from the real cluster.</summary>
    public string Differences => string.Join(' ', (string[])
    [
        DescribeShortening(),
        DescribeOmissions(),
        .. _log.Copies.SelectMany(DifferencesOf),
    ]);

    /// <summary>Returns the URL of a simulation that starts from a real cluster's state. The URL includes a note that
    /// tells the user how the simulation differs from the cluster.</summary>
    /// <param name="source">A sentence that tells the user how the state of the real cluster was obtained.</param>
    public string Link(string source) =>
        $"{new Address(Start.Name, "", "")}&note={Uri.EscapeDataString($"{source} {Differences}")}";

    private static LogPosition[] EntriesToKeep(ReplicatedLog log)
    {
        var limits = log.Copies.SelectMany(copy => new[] { copy.Last, log.Term is null ? copy.Synced : copy.Last })
            .Append(log.Committed).Where(entry => entry.Number > 0).ToList();
        var forks = log.Copies.SelectMany(copy => copy.Ends).Where(end => limits.Any(l => l.Epoch == end.Epoch));
        return [.. limits.Union(forks).Order()];
    }

    private ShortCopy Shorten(LogCopy copy)
    {
        var entries = InferredEntries(copy);
        return new(copy.Role, EligibilityOf(copy), Math.Max(0, copy.Epoch), entries.Count(e => !e.IsAfter(copy.Synced)),
            entries.Count(e => !e.IsAfter(copy.Committed)), [.. entries.Select(entry => entry.Epoch)]);
    }

    private Eligibility EligibilityOf(LogCopy copy) => _log.Term switch
    {
        { } term when term.Isr.Contains(copy.Id) => Eligibility.InSync,
        { } term when term.Elr.Contains(copy.Id) => Eligibility.Eligible,
        _ => Eligibility.None,
    };

    private LogPosition[] ReportedEntries(LogCopy copy) => [.. _kept.Where(e => copy.Has(e, _committed.Contains(e)))];

    /// <summary>Estimates which entries one server has in its log. The data that we fetched from that server may be out
    /// of date, so the estimate also uses data from the other servers. For example, if a follower has an entry of the
    /// current epoch, the leader must have that entry too.</summary>
    private LogPosition[] InferredEntries(LogCopy copy)
    {
        var longest = _log.Copies.MaxBy(other => other.Last)!;
        var entries = ReportedEntries(copy == _leader && longest.Last.Epoch == _log.Epoch ? longest : copy);
        return EligibilityOf(copy) == Eligibility.None || _committed.All(entries.Contains) ? entries : _committed;
    }

    private string DescribeShortening()
    {
        if (_kept.Length == 0) return "The simulation starts with empty logs.";
        var entries = _log.Term is null
            ? Words.List(_kept.Select(entry => $"transaction {entry.Epoch}.{entry.Number}"))
            : Words.List(_kept.Select(entry => $"offset {entry.Number - 1}").Distinct());
        return $"The simulation shortens the logs: it keeps only {entries}, with new numbering.";
    }

    private string DescribeOmissions()
    {
        if (_log.Term is not null)
            return "It leaves out other partitions, clients and messages in flight, and treats no record as flushed.";
        return "It leaves out znodes, sessions, votes and the real messages in flight."
            + (_leader is null ? " The latest epoch had no working leader, so all servers start without one." : "");
    }

    private IEnumerable<string> DifferencesOf(LogCopy copy, int index)
    {
        var name = Words.Capital(_log.NameOf(copy));
        if (copy.Role == CopyRole.Silent) yield return $"{name} didn't respond, so it is down here.";
        if (!InferredEntries(copy).SequenceEqual(ReportedEntries(copy)))
            yield return $"{name} also gets the entries that it must have had, according to the other servers.";
        else if (!copy.IsKnown) yield return $"{name} never reported its log, so its log is empty here.";
        if (copy.Id != index + 1) yield return $"{name} has the number {index + 1} here.";
    }
}
