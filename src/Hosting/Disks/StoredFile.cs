namespace Reference.Hosting;

/// <summary>Contains the bytes of a simulated file, and can undo the changes that weren't flushed. Zeros at the end of
/// the file take no memory.</summary>
internal sealed class StoredFile
{
    /// <summary>The smallest page that a disk has, so that short files have several.</summary>
    public const int PageBytes = 512;

    private const int GarbageOneIn = 4;

    private readonly List<Change> _unflushed = [];
    private byte[] _bytes = [];

    public int Length { get; private set; }

    /// <summary>The memory that holds the file, in bytes. It doubles when the file outgrows it.</summary>
    public int Capacity => _bytes.Length;

    public long ModifiedMs { get; set; }

    /// <inheritdoc cref="IDisk.IsCopy"/>
    public bool IsCopy { get; set; }

    /// <summary>How often the file has been written or resized since its creation.</summary>
    public long Changes { get; private set; }

    /// <summary>The length of the file without the zeros at its end.</summary>
    public int Used => _bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    /// <summary>The length for which the disk has set space aside.</summary>
    public long Reserved { get; set; }

    public int Read(long at, Span<byte> buffer)
    {
        var count = (int)Math.Clamp(Length - at, 0, buffer.Length);
        buffer[..count].Clear();
        Stored((int)at, count).CopyTo(buffer);
        return count;
    }

    public void Write(int at, ReadOnlySpan<byte> bytes)
    {
        var end = at + bytes.Length;
        if (_bytes.Length < end) Array.Resize(ref _bytes, Math.Max(end, 2 * _bytes.Length));
        _unflushed.Add(new(++Changes, at, Stored(at, bytes.Length).ToArray(), Length, CanTear: true));
        bytes.CopyTo(_bytes.AsSpan(at));
        Length = Math.Max(Length, end);
    }

    public void SetLength(int length)
    {
        var removed = Stored(length, Math.Max(0, Length - length));
        _unflushed.Add(new(++Changes, length, removed.ToArray(), Length, CanTear: false));
        removed.Clear();
        (Length, Reserved) = (length, 0);
    }

    /// <summary>Makes the file's changes durable, up to and including the change with the given number (see
    /// <see cref="Changes"/>).</summary>
    public void Flush(long changes) => _unflushed.RemoveAll(change => change.Number <= changes);

    /// <summary>Simulates a power failure, which undoes a random number of the latest unflushed changes. The oldest
    /// affected write may be torn, so that only its first bytes survive.</summary>
    public void LosePower(Random random)
    {
        var kept = random.Next(_unflushed.Count + 1);
        for (var i = _unflushed.Count - 1; i >= kept; i--)
        {
            var (_, at, old, length, canTear) = _unflushed[i];
            var stays = i == kept && canTear && random.Next(2) == 0 ? random.Next(old.Length) : 0;
            old.AsSpan(stays).CopyTo(Stored(at + stays, old.Length - stays));
            Length = stays > 0 ? Math.Max(length, at + stays) : length;
        }
        _unflushed.Clear();
    }

    /// <summary>Simulates a power failure that keeps the writes in no order. Each page, and the length, either survives
    /// or goes back to any of its states since the last flush. A lost page past the flushed end may hold garbage.
    /// </summary>
    public void LosePages(Random random, Func<bool> survives)
    {
        if (_unflushed.Count == 0) return;
        var (count, flushedLength) = (_unflushed.Count, _unflushed[0].OldLength);
        var length = survives() ? Length : _unflushed[EarlierState()].OldLength;
        var pages = _unflushed.SelectMany(change => change.Pages).Distinct().Where(_ => !survives());
        var lost = pages.ToLookup(_ => EarlierState());
        var kept = _bytes.ToArray();
        for (var i = count - 1; i >= 0; i--)
        {
            _unflushed[i].OldBytes.CopyTo(Stored(_unflushed[i].At, _unflushed[i].OldBytes.Length));
            foreach (var at in lost[i].Select(page => page * PageBytes))
            {
                var old = Stored(at, PageBytes);
                if (at < flushedLength || random.Next(GarbageOneIn) > 0) old.CopyTo(kept.AsSpan(at));
                else random.NextBytes(kept.AsSpan(at, old.Length));
            }
        }
        (_bytes, Length) = (kept, length);
        Stored(length, int.MaxValue).Clear();
        _unflushed.Clear();

        int EarlierState() => random.Next(2) * random.Next(count);
    }

    public StoredFile CopyAfterPowerLoss(Random random)
    {
        var copy = new StoredFile { _bytes = [.. _bytes], Length = Length };
        copy._unflushed.AddRange(_unflushed);
        copy.LosePower(random);
        return copy;
    }

    public void FlipBit(int at, int bit) => _bytes[at] ^= (byte)(1 << bit);

    private Span<byte> Stored(int at, int count) =>
        at < _bytes.Length ? _bytes.AsSpan(at, Math.Min(count, _bytes.Length - at)) : [];

    private readonly record struct Change(long Number, int At, byte[] OldBytes, int OldLength, bool CanTear)
    {
        public IEnumerable<int> Pages => OldBytes.Length == 0
            ? []
            : Enumerable.Range(At / PageBytes, (At + OldBytes.Length - 1) / PageBytes - At / PageBytes + 1);
    }
}
