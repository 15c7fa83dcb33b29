namespace Reference.Hosting;

/// <summary>Limits a server's in-flight requests across all connections. Above the limit, a connection that has used
/// its fair share must wait for its own responses. So an idle connection never waits, and no connection depends on
/// another's progress.</summary>
/// <param name="limit">The sum of the requests' weights.</param>
[Rule("LIMIT-QUEUE-1")]
internal sealed class Backlog(long limit)
{
    private long _total;
    private int _busyConnections;

    private long Limit => limit;

    private long Total => Volatile.Read(ref _total);

    private long EqualShare => limit / Math.Max(1, Volatile.Read(ref _busyConnections));

    /// <summary>One connection's part of the backlog. Any thread can use it.</summary>
    public sealed class Share(Backlog all)
    {
        private readonly object _gate = new();
        private TaskCompletionSource? _room;
        private long _own;
        private bool _isClosed;

        public bool IsSpent => all.Total >= all.Limit && Volatile.Read(ref _own) >= Math.Max(1, all.EqualShare);

        public Task WaitForRoomAsync()
        {
            lock (_gate)
                return IsSpent
                    ? (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                    : Task.CompletedTask;
        }

        public void Take(long weight) => Change(weight, closes: false);

        public void Release(long weight) => Change(-weight, closes: false);

        /// <summary>Releases everything, because no more responses will come.</summary>
        public void Close() => Change(0, closes: true);

        private void Change(long weight, bool closes)
        {
            TaskCompletionSource? room = null;
            lock (_gate)
            {
                var own = (_isClosed |= closes) ? 0 : _own + weight;
                Interlocked.Add(ref all._total, own - _own);
                if (own == 0 != (_own == 0)) Interlocked.Add(ref all._busyConnections, own == 0 ? -1 : 1);
                _own = own;
                if (_room is not null && !IsSpent) (room, _room) = (_room, null);
            }
            room?.SetResult();
        }
    }
}
