using Reference.Ensemble.Settings;

namespace Reference.Ensemble.Broadcasting;

/// <summary>Decides when a server writes its next snapshot. A snapshot costs as much as the state is large, so a large
/// state gets one less often. Otherwise each write would cost more, the more data there is.</summary>
internal sealed class SnapshotSchedule
{
    /// <summary>Above this size of the last snapshot, the distance to the next one grows in proportion.</summary>
    private const long SmallStateBytes = 64L << 20;

    // The log since the last snapshot is also in memory, and a follower may get all of it at once.
    private const long MinLogBytes = 32L << 20, MaxLogBytes = 128L << 20;

    private readonly EnsembleSettings _settings;
    private long _maxTransactions, _maxBytes;
    private (long Transactions, long Bytes) _since;
    private bool _isCatchingUp;

    /// <param name="settings">If they set <c>snapCount</c>, it holds for every size of the state.</param>
    /// <param name="snapshotBytes">The size of the snapshot from which the server has started.</param>
    public SnapshotSchedule(EnsembleSettings settings, long snapshotBytes)
    {
        _settings = settings;
        Written(snapshotBytes);
    }

    public long SnapshotBytes { get; private set; }

    public bool IsDue => !_isCatchingUp && (_since.Transactions >= _maxTransactions || _since.Bytes >= _maxBytes);

    /// <summary>Counts a delivered transaction. After one that a server delivers before it serves, a snapshot waits for
    /// the next, so that it doesn't delay the start of the service.</summary>
    public void Add(int bytes, bool isServing = true) =>
        (_since, _isCatchingUp) = ((_since.Transactions + 1, _since.Bytes + bytes), !isServing);

    /// <summary>Notes that a snapshot with all delivered transactions is being written.</summary>
    public void Begun() => _since = default;

    /// <summary>Notes the size of a finished snapshot. The distance to the next one differs from server to server, so
    /// that they don't all write at once.</summary>
    public void Written(long bytes)
    {
        var servers = _settings.Servers;
        var rank = servers.Keys.TakeWhile(id => id != _settings.MyId).Count() % servers.Count;
        var share = 0.5 + 0.5 * (rank + 1) / servers.Count;
        var growth = Math.Max(1, (double)bytes / SmallStateBytes);
        SnapshotBytes = bytes;
        _maxTransactions = (long)(_settings.SnapCount * share * (_settings.GivenSnapCount is null ? growth : 1));
        _maxBytes = Math.Min(MaxLogBytes, (long)(MinLogBytes * growth));
    }
}
