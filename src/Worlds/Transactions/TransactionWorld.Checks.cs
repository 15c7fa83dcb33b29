using Reference.Checking;
using Reference.Checking.Observed;
using Reference.Models;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using static Reference.Worlds.Transactions.TransactionProperties;

namespace Reference.Worlds.Transactions;

/// <summary>Evaluates the properties, and explains the first one that breaks.</summary>
internal sealed partial record TransactionWorld
{
    private TransactionWorld Judged(TransactionWorld before)
    {
        var world = this;
        for (var at = 0; at < _partitions.Length; at++)
            if (!ReferenceEquals(_partitions[at], before._partitions[at]))
                world = world.Read(at, before._partitions[at]);
        if (!ReferenceEquals(_coordinator, before._coordinator)) world = world.JudgeCoordinator();
        if (_setup.HasGroup) world = world.JudgeGroup();
        List<Move> work = [];
        if (_inFlight.IsEmpty) AddWork(work);
        return _inFlight.IsEmpty && work.Count == 0 ? world.JudgeRest() : world;
    }

    /// <summary>Lets consumers read a partition that has changed: one from every offset that isn't forgotten, and one
    /// whose fetch has been waiting at the last stable offset.</summary>
    private TransactionWorld Read(int at, SimulatedPartition before)
    {
        var (partition, replica, world) = (_partitions[at], _cores.Replica, this);
        var index = TransactionIndex.Of(partition.Batches);
        var stable = Math.Clamp(replica.LastStableOffset(partition.State, index), 0, partition.Log.Length);
        // Once wrong code has counted an entry that the log lacks, no offset says what has been judged.
        var forgets = _setup.ForgetsStableRecords && partition.State.Log.End == partition.Log.Length;
        if (partition.Log != before.Log || partition.State.HighWatermark != before.State.HighWatermark)
        {
            var earlier = replica.BeginRead(before.State, TransactionIndex.Of(before.Batches), 0);
            var waiting = replica.ResumeRead(partition.State, index, earlier with { From = earlier.UpTo });
            world = world.Read(at, index, waiting, tells: true);
            for (var from = forgets ? earlier.UpTo : 0; from < stable; from++)
                world = world.Read(at, index, replica.BeginRead(partition.State, index, from), tells: false);
        }
        return world.Reaching(stable < partition.State.HighWatermark ? Unstable : 0) with
        {
            _compared = world._compared.SetItem(at, forgets ? partition.From(stable) : partition),
        };
    }

    private TransactionWorld Read(int at, TransactionIndex index, StableRead read, bool tells)
    {
        var (partition, aborted) = (_partitions[at], _cores.Replica.AbortedIn(index, read));
        var world = !JudgesReads ? this : Objecting(_cores.Once(at, partition, read, one =>
            OfLeader(at, partition.ReadsJudge().OfRead(partition.State.HighWatermark, one, aborted))));
        if (read.UpTo > partition.State.HighWatermark)
            world = world.Breaks(SeenTransactions.OnlyCommittedIsRead, () => new("A consumer reads too far.",
                new($"The high watermark of {NameOfPartition(at)} is {partition.State.HighWatermark}.", "", NodeOf(at)),
                new($"Yet a consumer may read up to offset {read.UpTo}.", "", ConsumerNode)));
        foreach (var (entry, isKept) in partition.Consume(read, aborted))
        {
            if (tells && at < _setup.Partitions)
                world = world.Says(ConsumerNode, () => $"{(isKept ? "reads" : "skips")} {Describe(at, entry)}");
            world = world.Seeing(entry.Key, isKept ? Sighting.Read : Sighting.Skipped);
        }
        return world;
    }

    private bool JudgesReads => ProvedModels.JudgesTransactions(_cores.Replica, _setup.CheckedIds);

    private Objection? OfLeader(int at, Refusal? why) =>
        Objection.Of(why, Words.Capital(NameOfPartition(at)), NodeOf(at));

    private TransactionWorld Objecting(Objection? objection) =>
        Breach is null && objection is not null ? this with { Breach = Breach.Of(objection) } : this;

    private TransactionWorld Seeing(long transaction, Sighting sighting)
    {
        var seen = _seen.With(transaction, sighting);
        if (ReferenceEquals(seen, _seen)) return this;
        return seen.Judge(transaction, "the transaction").Aggregate(this with { _seen = seen },
            (world, violation) => world.Breaks(violation.Property, () => VerdictOn(transaction, violation.Property)));
    }

    private Verdict VerdictOn(long key, Property broken)
    {
        var (name, client) = (NameOfTransaction(key), LogEntry.ClientOf(key));
        var records = Enumerable.Range(0, _partitions.Length).SelectMany(at => _partitions[at].Log
            .Where(entry => entry.IsRecord && entry.Key == key)
            .Select(entry => (At: at, Entry: entry, Marker: _partitions[at].MarkerAfter((int)entry.Batch.BaseOffset))));
        Evidence Shows(string verb, BatchKind marker)
        {
            var (at, entry, _) = records.OrderByDescending(r => r.Marker?.Batch.Kind == marker).First();
            return new($"A consumer {verb} {Describe(at, entry)} in {NameOfPartition(at)}.", "", NodeOf(at),
                Describe(at, entry));
        }
        if (broken == SeenTransactions.AllOrNothing)
            return new($"Only a part of transaction {name} counts.",
                Shows("reads", BatchKind.Commit), Shows("skips", BatchKind.Abort));
        return broken == SeenTransactions.CommitsAreComplete
            ? new("A committed record is lost.",
                new($"The producer was told that transaction {name} is committed.", "", client + 1),
                Shows("skips", BatchKind.Abort))
            : new("A consumer reads a record that was never committed.",
                new($"The producer hasn't asked to commit transaction {name}.", "", client + 1),
                Shows("reads", BatchKind.Commit));
    }

    private TransactionWorld JudgeAppend(int at, LogEntry entry)
    {
        var (world, batch, log) = (this, entry.Batch, _partitions[at].Log);
        for (var offset = 0; offset < log.Length && !entry.IsPlain; offset++)
        {
            var old = log[offset];
            if (old.Batch.ProducerId != batch.ProducerId) continue;
            if (old.Batch.Epoch > batch.Epoch)
                world = world.Breaks(OneWriter, () => Follows("A fenced producer still writes.",
                    $"of epoch {old.Batch.Epoch}", $"of epoch {batch.Epoch}"));
            if (batch.IsMarker && old.Batch.CoordinatorEpoch > batch.CoordinatorEpoch)
                world = world.Breaks(DeposedCoordinatorsStayOut, () => Follows("A deposed coordinator still writes.",
                    $"from coordinator epoch {old.Batch.CoordinatorEpoch}", $"from epoch {batch.CoordinatorEpoch}"));
            if (entry.IsRecord && old.IsRecord && old.Key != entry.Key && _partitions[at].MarkerAfter(offset) is null)
                world = world.Breaks(OneMarkerEach, () => Follows("Two transactions will share a marker.",
                    "without a marker", "of another transaction"));

            Verdict Follows(string headline, string first, string second) => new(headline,
                new($"{Words.Capital(NameOfPartition(at))} has {Describe(at, old)} {first}.", "", NodeOf(at),
                    Describe(at, old)),
                new($"Yet it appends {Describe(at, entry)} {second}.", "", NodeOf(at), Describe(at, entry)));
        }
        return world;
    }

    private TransactionWorld JudgeGrant(int client, ProducerIdentity granted) =>
        _clients.Index().FirstOrDefault(other => other.Item.Producer == granted) is { Item: not null } holder
            ? Breaks(OneWriter, () => new("Two producers can't be told apart.",
                new($"{Words.Capital(NameOfClient(holder.Index))} is {granted}.", "", holder.Index + 1),
                new($"Yet {NameOfClient(client)} gets the same id and epoch.", "", client + 1)))
            : this;

    private Verdict WrongStepTo(TransactionsState next) => new("The coordinator breaks a rule of its own.",
        new($"It had {Describe(_coordinator)}.", "", CoordinatorNode),
        new($"Now it has {Describe(next)}.", "", CoordinatorNode));

    private TransactionWorld JudgeCoordinator()
    {
        for (var id = 0; id < _logs.Length; id++)
        {
            var (number, log, known) = (id, _logs[id], _coordinator.Of(NameOfId(id)).Stored);
            if (log.IsAwaited || log.HasAlarm || ReferenceEquals(log.Latest, known)) continue;
            if (log.Latest is null || known is null
                || Kernel.Fingerprint.Of(log.Latest) != Kernel.Fingerprint.Of(known))
                return Breaks(ReloadChangesNothing, () => new("The coordinator disagrees with its log.",
                    new($"The log says {Describe(number, log.Latest)}.", "", CoordinatorNode),
                    new($"Yet the coordinator believes {Describe(number, known)}.", "", CoordinatorNode)));
        }
        return this;
    }

    private TransactionWorld JudgeGroup()
    {
        var (offsets, node, world) = (_partitions[_setup.Partitions], NodeOf(_setup.Partitions), this);
        var shown = FetchOffset(requiresStable: false);
        var logged = offsets.Log.Where((entry, at) => entry.IsPlain
            || (entry.IsRecord && offsets.MarkerAfter(at)?.Batch.Kind == BatchKind.Commit)).LastOrDefault().Value;
        var reloaded = FetchOffset(
            Loading(0).Aggregate(CoordinatorState.Start, (s, input) => _cores.Groups.Take(s, input).State), false);
        if (shown != logged)
            world = world.Breaks(GroupsReadTheirCommits, () => new("A group doesn't get the offset that it committed.",
                new($"The last committed offset in the log is {logged}.", "", node),
                new($"Yet the group's coordinator responds with {shown}.", "", node)));
        if (FetchFromDeposed() is { } stale && stale != logged)
            world = world.Says(node, () => $"returns {stale} from its old term")
                .Breaks(GroupsReadTheirCommits, () => new("A consumer would process committed input again.",
                    new($"The last committed offset in the log is {logged}.", "", node),
                    new($"Yet the group's deposed coordinator returns {stale} as stable.", "", node)));
        if (shown != reloaded)
            world = world.Breaks(ReloadChangesNothing, () => new("A new coordinator would change the group's offset.",
                new($"The group's coordinator responds with offset {shown}.", "", node),
                new($"Yet its successor would find {reloaded} in the log.", "", node)));
        return world;
    }

    /// <summary>Judges a state in which only a fault can still happen.</summary>
    private TransactionWorld JudgeRest()
    {
        var world = this;
        var rest = new Evidence("Nothing is under way that could change that.", "", CoordinatorNode);
        foreach (var (client, stuck) in _clients.Index().Where(one => one.Item.IsAtWork))
            world = world.Breaks(ProducersFinish, () => new("A producer waits forever.",
                new($"{Words.Capital(NameOfClient(client))} waits for {Describe(stuck.Request(client, _setup))}.", "",
                    client + 1), rest));
        foreach (var (id, log) in _logs.Index())
            if (log.Latest is { Phase: TransactionPhase.Ongoing } or { IsPrepared: true })
                world = world.Breaks(TransactionsComplete, () => new("A transaction is never completed.",
                    new($"The coordinator's log says {Describe(id, log.Latest)}.", "", CoordinatorNode), rest));
        foreach (var (at, partition) in _partitions.Index())
        {
            var stable = _cores.Replica.LastStableOffset(partition.State, TransactionIndex.Of(partition.Batches));
            if (stable < 0 || stable >= partition.Log.Length) continue;
            var first = Describe(at, partition.Log[(int)stable]);
            world = world.Breaks(NothingHangs, () => new("A transaction hangs, and blocks all consumers forever.",
                new($"{Words.Capital(NameOfPartition(at))} has {first}, and no marker after it.",
                    "No read_committed consumer gets past it.", NodeOf(at), first),
                new("Yet the coordinator will send no marker.", $"It has {Describe(_coordinator)}.", CoordinatorNode)));
        }
        return _setup is { HasGroup: true, Faults.PlainCommits: 0 } ? world.JudgeOutputs() : world;
    }

    private TransactionWorld JudgeOutputs()
    {
        var offset = FetchOffset(requiresStable: false) ?? 0;
        List<int> inputs = [.. Visible(0).Select(entry => entry.Value).Order()];
        return inputs.SequenceEqual(Enumerable.Range(0, offset))
            ? this
            : Breaks(InputsCountOnce, () => new("An input doesn't count exactly once.",
                new($"The group has processed {Words.Count(offset, "input")}.", "", NodeOf(_setup.Partitions)),
                new($"Yet consumers read the results of the inputs at offsets {Words.List(inputs)}.", "",
                    ConsumerNode)));
    }

    private IEnumerable<LogEntry> Visible(int at)
    {
        var (partition, index) = (_partitions[at], TransactionIndex.Of(_partitions[at].Batches));
        var read = _cores.Replica.BeginRead(partition.State, index, 0);
        return partition.Consume(read, _cores.Replica.AbortedIn(index, read)).Where(r => r.IsKept).Select(r => r.Entry);
    }

    private TransactionWorld Breaks(Property property, Func<Verdict> explain) =>
        Breach is null && (_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(property.Rule))
            ? this with { Breach = new(property.Rule, property.Claim, explain()) }
            : this;
}
