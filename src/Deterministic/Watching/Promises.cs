namespace Reference.Deterministic.Watching;

/// <summary>What the coordinators of one log have written under each key. A write that is confirmed is a promise: each
/// later coordinator must load its value, or one that was written after it.</summary>
internal sealed class Promises<TState>
{
    private readonly Dictionary<string, List<Write>> _writes = [];
    private long _now;

    /// <summary>Returns the present moment. The writes of an earlier epoch precede it, however late they come.
    /// </summary>
    public (int Epoch, long Time) Now(int epoch) => (epoch, ++_now);

    /// <param name="read">Finds the key's value in a coordinator's state.</param>
    public Write Begin(int epoch, string key, IFingerprinted? value, Func<TState, IFingerprinted?> read)
    {
        if (!_writes.TryGetValue(key, out var writes))
            _writes[key] = writes = [new(null, read, Now(-1)) { IsPromised = true }];
        writes.Add(new(value, read, Now(epoch)));
        return writes[^1];
    }

    /// <summary>Returns the first promise that a coordinator breaks once it has loaded its log, or null. Clients see
    /// what it has loaded, so that is promised from now on.</summary>
    public string? BrokenBy(TState loaded, int epoch)
    {
        foreach (var (key, writes) in _writes)
        {
            var earlier = writes.Where(write => write.MayApply && write.Earliest.Epoch < epoch).ToList();
            var last = earlier.Where(write => write.IsPromised).MaxBy(write => write.Earliest)!;
            var source = earlier.Where(write => write.Latest.CompareTo(last.Earliest) >= 0 && write.IsIn(loaded))
                .MinBy(write => write.Earliest);
            if (source is null)
                return $"{key} is {Shown(last.Read(loaded))} in epoch {epoch}, but was {Shown(last.Value)}";
            source.IsPromised = true;
        }
        return null;

        static string Shown(object? value) => $"{value ?? "absent"}";
    }

    /// <summary>A record that gets its place in the log between two moments, if at all.</summary>
    public sealed record Write(
        IFingerprinted? Value, Func<TState, IFingerprinted?> Read, (int Epoch, long Time) Earliest)
    {
        public (int Epoch, long Time) Latest { get; set; } = Earliest;

        /// <summary>False while the record's transaction hasn't begun to commit.</summary>
        public bool MayApply { get; set; } = true;

        public bool IsPromised { get; set; }

        public bool IsIn(TState state) => HashOf(Read(state)) == HashOf(Value);

        private static ulong? HashOf(IFingerprinted? value) => value is null ? null : Fingerprint.Of(value);
    }
}
