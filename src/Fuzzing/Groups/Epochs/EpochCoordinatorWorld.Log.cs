using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Epochs;

/// <summary>The properties of what the coordinator writes to its log, and of what a successor finds there.</summary>
[Rule("GROUP-INV-20")]
internal sealed partial class EpochCoordinatorWorld
{
    private ImmutableArray<Write> _writes = [];

    /// <summary>The world at the start of the latest write of the consumer group that has reached the log.</summary>
    private EpochCoordinatorWorld? _logged;

    /// <summary>How often the consumer group has changed, and how many of these changes are committed.</summary>
    private int _changes, _committedChanges;

    /// <summary>Whether the latest write of the consumer group has failed.</summary>
    private bool _mustRetry;

    /// <param name="Request">The request that has caused the write.</param>
    /// <param name="Group">The world when the write began, or null unless it stores a consumer group.</param>
    private sealed record Write(
        long Number, ImmutableArray<GroupRecord> Records, GroupRequest? Request, EpochCoordinatorWorld? Group);

    private bool IsSaved => !_mustRetry && _writes.All(write => write.Group is null);

    private IEnumerable<GroupRecord> LiveRecords => _node.Compacted().Log.Where(record => !IsTombstone(record));

    private static bool IsTombstone(GroupRecord record) =>
        record is ConsumerRecord { Value: null } or GenerationRecord { Value: null } or OffsetRecord { Value: null };

    /// <summary>Hashes the lasting parts of a consumer group.</summary>
    private static ulong? ContentOf(Group? group) => group?.Kind is not ConsumerGroup g ? null : Kernel.Fingerprint.Of(
        g with { Deadlines = g.Deadlines.Clear(), Unsaved = [], IsSaving = false, Replies = [] });

    private void CheckWrites(Step step, Write? ended)
    {
        if (ended?.Group is { } stored)
        {
            _mustRetry = step.Input is AppendFailed;
            if (!_mustRetry) _committedChanges = stored._changes;
        }
        foreach (var (number, records) in step.Effects.OfType<Append>())
        {
            var isOfConsumers = records is [.., ConsumerRecord];
            Require("GROUP-CONSUMER-11", "a consumer group has one write at a time",
                !isOfConsumers || _writes.All(write => write.Group is null));
            CheckOrder(records);
            if (step.Before.IsSaved && step.Input is ConsumerHeartbeatReceived { Epoch: > 0 }) CheckNoRepeats(records);
            _mustRetry &= !isOfConsumers;
            // A static member's JoinGroup is written again if an earlier write has overtaken it.
            var cause = step.Request ?? (records is [.., GenerationRecord] ? ended?.Request as JoinRequested : null);
            _writes = _writes.Add(new(number, records, cause, isOfConsumers ? Copy() : null));
        }
        Require("GROUP-CONSUMER-11", "each change of a consumer group is written without further traffic",
            Consumers is null || !IsSaved || _committedChanges == _changes);
        Require("GROUP-MIGRATE-4", "a group of classic members turns classic once its changes are stored",
            Consumers is null || !IsSaved || !MayTurnClassic);
        Require("GROUP-CONSUMER-12", "a failed write is repeated after the delay for retries", !_mustRetry
            || (step.Input is AppendFailed && ended!.Group is not null
                ? TimerOf("") == _nowMs + _settings.StoreRetryMs : TimerOf("") is not null));
    }

    private void CheckOrder(ImmutableArray<GroupRecord> records)
    {
        var kinds = records.OfType<ConsumerRecord>().Where(IsTombstone).Select(record => record.Key.Kind).ToList();
        Require("GROUP-INV-20", "a batch deletes before it stores, and deletes a group's parts before the group",
            !records.SkipWhile(IsTombstone).Any(IsTombstone) && kinds.SequenceEqual(kinds.OrderDescending()));
    }

    /// <summary>Otherwise, each heartbeat of a large group could make the log grow.</summary>
    private void CheckNoRepeats(ImmutableArray<GroupRecord> records)
    {
        Require("GROUP-CONSUMER-11", "a heartbeat writes no member and no target that the log already has",
            !Contents(records).Intersect(Contents(LiveRecords)).Any());

        static IEnumerable<(ConsumerKey, ulong)> Contents(IEnumerable<GroupRecord> records) =>
            from record in records.OfType<ConsumerRecord>()
            where record.Value is ConsumerMember or TargetAssignment
            select (record.Key, Kernel.Fingerprint.Of(record.Value!));
    }

    /// <summary>Lets another coordinator read the log, which ends with the given write.</summary>
    private void CheckLog(Write write)
    {
        if (write.Records is [.., GenerationRecord])
            Require("GROUP-INV-20", "a classic or deleted group leaves no record of the consumer protocol",
                !LiveRecords.Any(record => record is ConsumerRecord));
        if (write.Group is not { } then) return;

        var facts = then._facts with { Settings = then._facts.Settings with { Downgrades = false } };
        var next = _node.Successor(_nowMs, new ClusterMetadataChanged(facts, _nowMs)).State.Groups;
        Require("GROUP-CONSUMER-11", "a successor would have the group as it was when the last write began",
            ContentOf(next.GetValueOrDefault(Name)) == then._content);
        Require("GROUP-INV-20", "a consumer group leaves no record of a classic group, or of a former member",
            LiveRecords.All(record => record is not (GenerationRecord or ConsumerRecord
            {
                Key.Kind: ConsumerKeyKind.Target or ConsumerKeyKind.Assignment,
            }) || (record is ConsumerRecord part && then._seats.ContainsKey(part.Key.Name))));
    }

    /// <summary>Goes back to what the log holds, so that the end of loading can be judged like any step.</summary>
    private void RecallLog()
    {
        var records = LiveRecords.ToList();
        _offsets = records.OfType<OffsetRecord>().ToImmutableSortedDictionary(r => r.Partition, r => r.Value!);
        if (records.Exists(record => record is ConsumerRecord) && _logged is { } then)
        {
            (_facts, _heldSince, _previousEpochs, _emptySinceMs) =
                (then._facts, then._heldSince, then._previousEpochs, then._emptySinceMs);
            Show(then._shown);
        }
        else Show(Group.New(Name, 0));
        _committedChanges = _changes;
    }
}
