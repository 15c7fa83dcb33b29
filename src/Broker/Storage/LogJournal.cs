using System.Globalization;
using System.Text;
using Reference.Hosting;
using Reference.Replication;

namespace Reference.Broker.Storage;

/// <summary>What a log's folder doesn't say yet.</summary>
/// <param name="HasFolder">False if the log has never had a record, and so has no folder.</param>
/// <param name="TopicId">The id of the log's topic, or None.</param>
/// <param name="Epoch">The log's last leader epoch, which has no records, or −1.</param>
/// <param name="EpochStart">The offset at which that epoch starts.</param>
internal readonly record struct JournalNote(bool HasFolder, TopicUuid TopicId, int Epoch, long EpochStart);

/// <summary>The file <c>log-journal</c>, which holds the notes of all logs of a directory. So an order of the
/// controller costs one flush, however many partitions it names.</summary>
/// <remarks>After <c>version=1</c>, each line has the CRC-32C of its rest in hex, and a partition. It replaces the
/// partition's note by the one that follows, if any: <c>empty</c> or <c>stored</c>, the topic's id, the epoch and its
/// start. The file exists only once there is a note.</remarks>
internal sealed class LogJournal : IDisposable
{
    public const string Name = "log-journal";

    private const string Header = "version=1\n";
    private const int Version = 1, ChecksumDigits = 8, SpareLines = 1000;

    private readonly IDisk _disk;
    private readonly Dictionary<PartitionId, JournalNote> _notes;
    private readonly HashSet<PartitionId> _unwritten = [];
    private IFile? _file;
    private long _length, _lines;
    private bool _isUnflushed;

    /// <summary>Replaces the file by one with the given notes.</summary>
    public LogJournal(IDisk disk, Dictionary<PartitionId, JournalNote> notes)
    {
        (_disk, _notes) = (disk, notes);
        if (disk.Exists(Name)) Rewrite();
    }

    public IReadOnlyDictionary<PartitionId, JournalNote> Notes => _notes;

    /// <summary>Reads the notes up to the first line that is torn or damaged, without changing the file.</summary>
    /// <exception cref="UserError">A later release wrote the file.</exception>
    public static Dictionary<PartitionId, JournalNote> Read(IDisk disk, out bool isWhole)
    {
        Dictionary<PartitionId, JournalNote> notes = [];
        isWhole = true;
        if (!disk.Exists(Name)) return notes;
        FormatVersion.RefuseNewer(disk, Name, Version);
        var lines = TextFile.Read(disk, Name).Split('\n');
        HashSet<string> topics = [];
        isWhole = lines.Length > 1 && lines[1..^1].All(line => TryApply(line, notes, topics)) && lines[^1] == ""
            && $"{lines[0]}\n" == Header;
        return notes;
    }

    public void Set(PartitionId partition, JournalNote note)
    {
        _notes[partition] = note;
        _unwritten.Add(partition);
    }

    public void Remove(PartitionId partition)
    {
        if (_notes.Remove(partition)) _unwritten.Add(partition);
    }

    /// <summary>Writes the changes, so that they survive the end of the process.</summary>
    public void Write()
    {
        if (_unwritten.Count == 0) return;
        _lines += _unwritten.Count;
        if (_file is null || _lines > 4L * _notes.Count + SpareLines) Rewrite();
        else
        {
            var bytes = Encoding.ASCII.GetBytes(LinesOf(_unwritten));
            _file.Write(_length, bytes);
            (_length, _isUnflushed) = (_length + bytes.Length, true);
        }
        _unwritten.Clear();
    }

    /// <summary>Writes the changes, and waits until they are on disk.</summary>
    public void Flush()
    {
        Write();
        if (_isUnflushed) _file!.Flush();
        _isUnflushed = false;
    }

    public void Dispose() => _file?.Dispose();

    private void Rewrite()
    {
        _file?.Dispose();
        TextFile.Replace(_disk, Name, Header + LinesOf(_notes.Keys));
        _file = _disk.Open(Name, create: false);
        (_length, _lines, _isUnflushed) = (_file.Length, _notes.Count, false);
    }

    private string LinesOf(IEnumerable<PartitionId> partitions)
    {
        var text = new StringBuilder();
        var (id, idText) = (TopicUuid.None, TopicUuid.None.ToString());
        foreach (var partition in partitions)
        {
            var hasNote = _notes.TryGetValue(partition, out var note);
            if (hasNote && note.TopicId != id) (id, idText) = (note.TopicId, note.TopicId.ToString());
            var rest = hasNote
                ? string.Create(CultureInfo.InvariantCulture,
                    $"{partition} {(note.HasFolder ? "stored" : "empty")} {idText} {note.Epoch} {note.EpochStart}")
                : partition.ToString();
            text.Append(ChecksumOf(rest)).Append(' ').Append(rest).Append('\n');
        }
        return text.ToString();
    }

    private static string ChecksumOf(string text) =>
        Crc32C.Of(Encoding.ASCII.GetBytes(text)).ToString("x8", CultureInfo.InvariantCulture);

    /// <param name="topics">The names so far, so that the partitions of a topic share one string.</param>
    private static bool TryApply(string line, Dictionary<PartitionId, JournalNote> notes, HashSet<string> topics)
    {
        if (line.Length <= ChecksumDigits || line.Split(' ') is not [var checksum, var name, .. var fields]
            || checksum != ChecksumOf(line[(ChecksumDigits + 1)..]) || LogFiles.PartitionOf(name) is not { } partition)
            return false;
        if (!topics.TryGetValue(partition.Topic, out var topic)) topics.Add(topic = partition.Topic);
        if (fields is []) notes.Remove(partition);
        else if (fields is [var kind, var id, var epoch, var start] && TopicUuid.Parse(id) is { } topicId
            && int.TryParse(epoch, CultureInfo.InvariantCulture, out var e)
            && long.TryParse(start, CultureInfo.InvariantCulture, out var s))
            notes[partition with { Topic = topic }] = new(kind != "empty", topicId, e, s);
        else return false;
        return true;
    }
}
