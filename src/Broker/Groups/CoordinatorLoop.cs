using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;
using Reference.Broker.Partitions;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication;
using Reference.Wire.Batches;
using Reference.Wire.Protocol;

namespace Reference.Broker.Groups;

/// <summary>Reads the records of some batches, and reports each one that it skips with its offset and why.</summary>
internal delegate void BatchReader(
    ReadOnlySpan<byte> batches, Action<long, string> unknown, Action<long, string> malformed);

/// <summary>The event loop of the group and transaction coordinators, and their way to their logs.</summary>
internal sealed class CoordinatorLoop(BrokerSettings settings, HostedPartitions partitions, IClock clock, ILogger log)
{
    private readonly EventLoop<Action> _loop = new("the group coordinators", int.MaxValue, run => run(), () => { });
    private readonly MonotonicWallClock _clock = new(clock);

    /// <summary>Raised on the event loop, as its last item.</summary>
    public event Action? Closed;

    /// <summary>Passes on what the partitions report, since they have only one listener.</summary>
    public event LeadershipChanged? LeadershipChanged;

    public BrokerSettings Settings => settings;

    public ILogger Log => log;

    /// <inheritdoc cref="GroupHost.NowMs"/>
    public long NowMs => _clock.NowMs;

    /// <inheritdoc cref="MonotonicWallClock.WallOffsetMs"/>
    public long WallOffsetMs => _clock.WallOffsetMs;

    /// <summary>The time by which offsets and transactional ids expire.</summary>
    [Rule("LOG-RETAIN-5")]
    public long ConfirmedNowMs() => NowMs - (partitions.Clocks.AheadMs ?? 0);

    public void FollowLeadership() =>
        partitions.WhenLeadershipChanges((id, term, leads) => LeadershipChanged?.Invoke(id, term, leads));

    public Task RunAsync() => _loop.RunAsync();

    public void Close() => _loop.Inbox.Close(() => Closed?.Invoke());

    /// <summary>Runs an action on the event loop of the coordinators. Returns false if the coordinators have
    /// stopped.</summary>
    public bool Post(Action run) => _loop.Inbox.Post(run);

    /// <summary>Computes a value on the event loop of the coordinators.</summary>
    public Task<T> Ask<T>(Func<T> read) => _loop.Ask(read);

    /// <summary>Passes a task's result to the event loop. If the task fails, so does the loop, which stops the
    /// broker.</summary>
    public void RunInBackground<T>(Task<T> task, Action<T> done)
    {
        _ = WatchAsync();

        async Task WatchAsync()
        {
            try
            {
                var result = await task.ConfigureAwait(false);
                Post(() => done(result));
            }
            catch (OperationCanceledException)
            {
                // The broker is closing.
            }
            catch (Exception e)
            {
                Post(() => ExceptionDispatchInfo.Throw(e));
            }
        }
    }

    /// <inheritdoc cref="LoopScope.AssertInside"/>
    public void AssertInside() => _loop.AssertInside();

    public void LogInfo(string what) => Log.LogInformation("{What}", what);

    /// <summary>Reads a coordinator's log from its start. If the term ends first, <paramref name="loaded"/> isn't
    /// called.</summary>
    public void Load(PartitionId id, int epoch, BatchReader take, Action loaded)
    {
        var skipped = new SkippedRecords();
        partitions.Post(new CommittedRead(partitions, id, new(epoch), (read, slice) => Post(() => Take(read, slice)),
            isComplete => Post(() =>
            {
                if (!isComplete) return;
                skipped.Report(log, id);
                loaded();
            })));

        void Take(CommittedRead read, RecordSlice slice)
        {
            try
            {
                take(slice.Memory.Span, (offset, why) => skipped.AddUnknown(offset, why, read.File),
                    (offset, why) => skipped.AddMalformed(offset, why, read.File));
                read.ReadNext();
            }
            finally
            {
                slice.Release();
            }
        }
    }

    /// <summary>Appends a batch to a coordinator's log, and reports the result on the event loop.</summary>
    public void Append(PartitionId id, int epoch, ReadOnlyMemory<byte> batch, string? transactionalId,
        Action<ErrorCode> done, bool mayBeLarge = false) =>
        partitions.Post(new InternalAppend(
            partitions, id, new(epoch), batch, settings.OffsetsCommitTimeoutMs, error => Post(() => done(error)))
        {
            TransactionalId = transactionalId,
            MayBeLarge = mayBeLarge,
        });

    /// <inheritdoc cref="RemoteEffects.StillLeadsAsync"/>
    public Task<bool?> StillLeadsAsync(PartitionId id, int epoch) => partitions.Remote.StillLeadsAsync(id, new(epoch));
}
