using Reference.Broker.Storage;
using Reference.Replication;
using Reference.Replication.Replicas;
using Reference.Replication.Stalls;

namespace Reference.Broker.Partitions;

/// <summary>
/// Lets a partition wait for its disk without blocking the event loop. Hot paths use the overloads with a state and a
/// static lambda, which allocate nothing unless the work changes threads or waits.
/// </summary>
public sealed partial class HostedPartition
{
    private readonly long _ownerId = host.Waiting.NextOwnerId();

    /// <summary>The I/O worker of the log's directory.</summary>
    internal FolderWorker Worker { get; private set; } = host.WorkerOf(id);

    /// <summary>Whether work must wait, because another thread has the log or older work waits for it.</summary>
    internal bool IsParked => host.Waiting.IsParked(Owner);

    /// <summary>Whether the partition is parked because a call in its directory has stalled. The replica's state may
    /// be ahead of the log then, so no fetch response may report its offsets.</summary>
    internal bool IsStalled => Worker.IsStalled;

    /// <summary>No other thread changes this value, so it is safe to read while the partition is parked.</summary>
    internal TopicUuid TopicId => log.TopicId;

    /// <inheritdoc cref="TopicId"/>
    internal LogSettings Settings => log.Settings;

    /// <inheritdoc cref="TopicId"/>
    internal long LostBelow => log.LostBelow;

    /// <summary>The log's transactions, as they were before the job that may be running.</summary>
    internal TransactionIndex Transactions => log.Frozen?.Transactions ?? log.Transactions;

    private Owner Owner => new(_ownerId, Worker.Number);

    /// <summary>Runs an action on the event loop: at once, or when it is its turn. By then the partition may be in
    /// another directory, or deleted.</summary>
    internal void WhenReady<T>(T state, Action<T> act)
    {
        if (IsParked) host.Waiting.Add(Owner, state, act);
        else act(state);
    }

    /// <inheritdoc cref="WhenReady{T}"/>
    internal void WhenReady(Action act) => WhenReady(act, static act => act());

    /// <summary>Runs I/O that doesn't grow with the log, and passes its result to <paramref name="then"/> on the event
    /// loop: at once, or when its stall has ended.</summary>
    internal void OnDisk<T>(Func<PartitionLog, T> work, Action<T> then) =>
        WhenReady((Result: Worker.Run(Log, work), Then: then), static done => done.Then(done.Result.Value));

    /// <summary>Runs I/O that grows with the log as a job, and passes its result to <paramref name="then"/> on the
    /// event loop. Only this partition waits. The job must touch nothing that the directory's logs share.</summary>
    /// <param name="outline">What others see of the log meanwhile, if not its present state.</param>
    [Rule("LIMIT-DISK-6")]
    internal void InBackground<T>(Func<PartitionLog, T> work, Action<T> then, LogOutline? outline = null)
    {
        SaveLedger();       // The responses of this batch leave during the job.
        WhenReady(() =>
        {
            var (taken, result, startMs) = (log, default(T)!, host.Clock.NowMs);
            taken.Frozen = outline ?? taken.Outline;
            Hold(() => then(result));
            Worker.Jobs.Start(() => result = work(taken), () =>
            {
                taken.Frozen = null;
                CatchUpAfterJob(host.Clock.NowMs - startMs);
                Release();
            });
        });
    }

    /// <summary>Keeps the partition parked until another directory's stall has ended.</summary>
    internal void WaitFor(FolderWorker other, Action then)
    {
        Hold(then);
        other.WhenReady(Release);
    }

    /// <summary>Gives the partition a log in another directory. The work that waits for it follows.</summary>
    [Rule("LIMIT-DISK-8")]
    internal void MoveTo(FolderWorker target, PartitionLog copy)
    {
        (Worker, log) = (target, copy);
        host.Waiting.Take(new FolderChanged(Owner));
    }

    private void Hold(Action then)
    {
        host.Waiting.Take(new JobBegan(Owner));
        WhenReady(then);
    }

    private void Release()
    {
        host.MarkChanged(this);
        host.Waiting.Take(new JobEnded(Owner));
    }
}
