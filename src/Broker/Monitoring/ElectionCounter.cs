using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Monitoring;

/// <summary>Counts how many times this broker, as the controller, has given a partition another leader.</summary>
public sealed class ElectionCounter : IStepObserver<ControllerState, Input, Effect>
{
    private long _all, _unclean;

    public long All => Volatile.Read(ref _all);

    /// <summary>The number of elections in which the new leader may have lacked committed records.</summary>
    public long Unclean => Volatile.Read(ref _unclean);

    /// <inheritdoc/>
    public void Stepped(ControllerState before, Input input, in Step<ControllerState, Effect> step)
    {
        if (input is not Wrote { Error: MetadataError.None } || step.Ignored is not null) return;
        if (before.Writes is not [ChangeLeaders written, ..]) return;
        foreach (var change in written.Changes)
        {
            var (old, leader) = (before.Partitions.GetValueOrDefault(change.Partition)?.State, change.State.Leader);
            if (old is null || leader == old.Leader || leader == BrokerId.None) continue;
            Interlocked.Increment(ref _all);
            var damaged = change.Suspects.Except(before.OnlyRestarted(change.Suspects, change.Lost));
            if (!old.Isr.Union(old.Elr).Except(damaged).Contains(leader)) Interlocked.Increment(ref _unclean);
        }
    }
}
