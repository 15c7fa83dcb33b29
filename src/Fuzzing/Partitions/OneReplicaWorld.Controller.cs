using Reference.Replication;
using Reference.Replication.Replicas;

namespace Reference.Specifications.Partitions;

/// <summary>The controller, and the partition's state in ZooKeeper.</summary>
internal sealed partial class OneReplicaWorld
{
    private static readonly ImmutableArray<BrokerId> Others = [new(0), new(2), new(3)];
    private static readonly PartitionState NoState = new(BrokerId.None, LeaderEpoch.None, [], [], 0, -1);

    /// <summary>Every state that ZooKeeper has stored, oldest first.</summary>
    private ImmutableArray<PartitionState> _stored = [NoState];

    /// <summary>The newest state that the replica has obeyed, or has got from ZooKeeper.</summary>
    private PartitionState? _known;

    private LeaderEpoch _epoch = LeaderEpoch.None;
    private BrokerSet _replicas = [];
    private bool _hasRole, _mayLackRecords, _isIncomplete;
    private ReplicaEffect? _storeRequest;

    /// <summary>The leader's write that may still reach ZooKeeper, even after it seems to have failed.</summary>
    private WriteIsr? _write;

    private PartitionState Latest => _stored[^1];

    /// <summary>The last stored state of the replica's own leader epoch.</summary>
    private PartitionState Stored => _stored.LastOrDefault(state => state.LeaderEpoch == _epoch) ?? NoState;

    private bool Leads => _hasRole && _known!.Leader == Me;

    private bool Follows => _hasRole && _known!.Leader != Me && _known.Leader != BrokerId.None;

    private LeaderAndIsrReceived Election()
    {
        var leader = Usually(Dice.OneIn(3) ? Dice.AnyIn(Others) : Me, BrokerId.None);
        var command = Store(leader, new(Latest.LeaderEpoch.Value + Dice.AnyOf(1, 1, 2)));
        return Dice.OneIn(8) ? Election() : command;
    }

    /// <summary>Returns a command that is repeated, late or forged, or that changes the current epoch.</summary>
    private LeaderAndIsrReceived Update()
    {
        if (Latest == NoState) return Election();
        if (_hasRole && Latest.LeaderEpoch == _epoch && Dice.OneIn(3)) return Store(Latest.Leader, _epoch);
        if (_hasRole && Dice.OneIn(8)) return Command(_known! with { Leader = Dice.AnyIn(Others), Version = 1000 });
        var state = Dice.AnyIn(_stored.Where(state => state != NoState).TakeLast(3).ToList());
        return Command(state);
    }

    private LeaderAndIsrReceived Store(BrokerId leader, LeaderEpoch epoch)
    {
        BrokerSet isr = [.. Others.Add(Me).Where(broker => broker == leader || Dice.OneIn(3))];
        BrokerSet elr = Dice.OneIn(3) ? [.. Dice.SomeOf(Others.Add(Me).Except(isr))] : [];
        _stored = _stored.Add(new(leader, epoch, isr, elr, Dice.Below(3), Latest.Version + 1));
        return Command(Latest);
    }

    private LeaderAndIsrReceived Command(PartitionState state) => new(state,
    [
        Me, .. Dice.SomeOf(Others), .. _write?.Isr ?? [],
        .. _stored.Where(other => other.LeaderEpoch == state.LeaderEpoch).SelectMany(Candidates),
    ], _nowMs);

    private static BrokerSet Candidates(PartitionState state) => state.Isr.Union(state.Elr);

    /// <summary>Tries what the broker would do now if no follower fetched, and no command came.</summary>
    private void CheckUntoldLeader()
    {
        var stops = Replica.MayBeDeposed(_host.State, fetching: [])
            && replica.CommandAfter(_host.State, Latest) is { } command
            && _host.Take(replica, command).Node.State.Lead is null;
        Require("REPL-ROLE-5", "a leader that has lost its followers stops if it is replaced, and only then",
            Latest.Leader == Me ? !stops : stops || _host.State.Partition!.Isr.Count == 1);
        Require("REPL-ROLE-5", "a leader whose in-sync followers all fetch doesn't poll ZooKeeper",
            _storeRequest is not null || !_known!.Elr.IsEmpty
            || !Replica.MayBeDeposed(_host.State, fetching: _known.Isr.Remove(Me)));
    }

    private void ServeStoreRequest()
    {
        if (_write is { } write && write.ExpectedVersion == Latest.Version && !Dice.OneIn(4))
            _stored = _stored.Add(Latest with { Isr = write.Isr, Elr = write.Elr, Version = Latest.Version + 1 });
        else if (_storeRequest is WriteIsr && Dice.OneIn(2)) Give(new IsrWriteFailed(_epoch));
        if (Dice.OneIn(4)) return;

        if (_storeRequest is ReadState)
            Give(new StateRead(_epoch, Usually(Latest, Dice.AnyOf(null, _known! with { Version = -1 }))));
        else if (_storeRequest is WriteIsr asked && _stored.Any(state => IsResultOf(asked, state)))
            Give(Dice.OneIn(4) ? new IsrWriteFailed(_epoch) : new IsrWritten(_epoch, asked.ExpectedVersion + 1));

        // A write that has arrived shares its sets with the stored state.
        static bool IsResultOf(WriteIsr write, PartitionState state) => state.Version == write.ExpectedVersion + 1
            && state.LeaderEpoch == write.LeaderEpoch && ReferenceEquals(state.Isr, write.Isr);
    }

    private void CheckCommand(ReplicaInput input, ImmutableArray<ReplicaEffect> effects, bool isStale)
    {
        var error = effects.OfType<RefuseOrder>().FirstOrDefault()?.Error ?? ReplicaError.None;
        if (input is StopReplicaReceived)
            RequireReason("REPL-ROLE-4", error, (ReplicaError.FencedLeaderEpoch, isStale));
        if (input is LeaderAndIsrReceived { State: var state })
            RequireReason("REPL-LEAD-2", error, (ReplicaError.StaleControllerEpoch, state.LeaderEpoch < _epoch),
                (ReplicaError.StorageError, !isStale && state.Leader == Me && _mayLackRecords
                    && (state.LeaderEpoch == _epoch || Candidates(state).Count > 1)));
        if (isStale || error != ReplicaError.None) return;

        if (input is LeaderAndIsrReceived command) Obey(command);
        if (input is StopReplicaReceived) EndRole();
        if (input is IsrWritten written && _storeRequest is WriteIsr write)
            Learn(_known! with { Isr = write.Isr, Elr = write.Elr, Version = written.Version });
        if (input is IsrWriteFailed || (input is StateRead old && old.State!.Version < _known!.Version))
            Require("REPL-ISR-7", "a leader that doesn't know its ISR reads it", effects.Any(e => e is ReadState));
        if (input is StateRead read) Learn(read.State!);
        if (input is IsrWritten or IsrWriteFailed or StateRead) _storeRequest = null;
        if (input is IsrWritten or StateRead) _write = null;
        Require("REPL-ROLE-4", "a replica deletes its log if and only if the controller says so",
            effects.Any(e => e is DeleteLog) == input is StopReplicaReceived { Delete: true });
        if (input is StopReplicaReceived { Delete: true })
            (_stored, _known, _write, _epoch, _mayLackRecords, _isIncomplete) =
                ([NoState], null, null, LeaderEpoch.None, false, false);
    }

    private void Obey(LeaderAndIsrReceived command)
    {
        var behind = _followers.RemoveAll(follower => follower.End == Disk.End);
        if (!_hasRole || command.State.LeaderEpoch > _epoch)
        {
            if (!Leads) _batches = Disk.Idempotent;
            EndRole();
            if (command.State.LeaderEpoch != _known?.LeaderEpoch) _known = command.State;
            Learn(command.State);
            (_hasRole, _epoch, _endAtElection) = (true, command.State.LeaderEpoch, Disk.End);
            _mayLackRecords &= !Leads && Candidates(_known!).Contains(Me);
            _isIncomplete &= !Leads;
        }
        Learn(command.State);
        _replicas = command.Replicas;
        _followers = [.. _replicas.Where(broker => Leads && broker != Me).Select(broker =>
            FollowerOn(broker) ?? new(broker, _known!.Isr.Contains(broker) ? _nowMs : null, [])
            {
                Earlier = behind.FirstOrDefault(follower => follower.Broker == broker),
            })];
    }

    private void Learn(PartitionState state) => _known = state.Version > _known!.Version ? state : _known;

    private void EndRole() => (_hasRole, _storeRequest, _followers, _asked, _agrees) = (false, null, [], null, false);
}
