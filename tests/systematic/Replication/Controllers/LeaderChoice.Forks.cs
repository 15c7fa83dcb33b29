using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Replicas;
using Reference.Worlds.Nodes;
using AlarmFired = Reference.Replication.Replicas.AlarmFired;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Real replicas change leaders so quickly that their logs fork. After each step, all of them could restart,
/// one with any disk that it has ever had.</summary>
public class ForkedLogsTests
{
    [Theory, InlineData(2), InlineData(3), Trait("Rule", "CTRL-LEAD-12"), Trait("Rule", "REPL-EPOCH-4")]
    public void LeaderChoice_keeps_all_committed_records_if_one_replica_restarts_from_an_old_backup(int replicas)
    {
        var forks = 0;
        for (var seed = 0; seed < 200; seed++)
        {
            var history = new History(replicas, new(seed));
            for (var step = 0; step < 120; step++)
            {
                if (!history.Step()) continue;
                foreach (var disks in history.Restarts())
                {
                    var leader = history.Elect(disks);
                    if (!history.HasCommitted(disks[leader]))
                        Assert.Fail($"seed {seed}, step {step}: {leader} leads among {string.Join("; ", disks)}");
                    var epoch = disks[leader].LastEpoch;
                    if (disks.Values.Any(disk => disk.LastEpoch > epoch && !history.HasCommitted(disk))) forks++;
                }
            }
        }
        Assert.True(forks > 100, $"only {forks} elections had to refuse a later epoch");
    }

    /// <summary>The ISR always has all replicas, so any of them may be the next leader.</summary>
    private sealed class History
    {
        private static readonly ReplicaSettings Settings = new(MinInSync: 2, AcknowledgementPoint.Flushed);

        private readonly Random _random;
        private readonly BrokerSet _all;
        private readonly Dictionary<BrokerId, ReplicaNode> _nodes = [];
        private readonly HashSet<(BrokerId Owner, ReplicaDisk Disk)> _backups = [];
        private PartitionState _state;
        private List<HistoryRecord> _committed = [];
        private int _records;

        public History(int replicas, Random random)
        {
            (_random, _all) = (random, BrokerSet.Of(Enumerable.Range(1, replicas).Select(id => new BrokerId(id))));
            _state = new(new(1), LeaderEpoch.First, _all, [], 1, 0);
            foreach (var id in _all) _nodes[id] = Started(id, ReplicaDisk.Of(ReplicaLog.Empty, []));
        }

        /// <summary>Returns whether a disk or the committed records have changed.</summary>
        public bool Step()
        {
            var (id, committed) = (new BrokerId(_random.Next(_all.Count) + 1), _committed.Count);
            var node = _nodes[id];
            switch (_random.Next(16))
            {
                case 0 or 1:
                    _state = _state with { Leader = id, LeaderEpoch = _state.LeaderEpoch.Next };
                    if (_random.Next(4) > 0) Take(id, new LeaderAndIsrReceived(_state, _all, 0));
                    if (_random.Next(2) > 0) Take(id, new ProduceReceived(++_records, 1, Acks.All));
                    break;
                case 2 or 3 or 4 or 5 or 6: Take(id, new LeaderAndIsrReceived(_state, _all, 0)); break;
                case 7: Take(id, new ProduceReceived(++_records, 1, Acks.All)); break;
                case 8 when _random.Next(4) == 0: Take(id, new AlarmFired(ReplicaAlarm.Checkpoint, 0)); break;
                case 9 when _random.Next(4) == 0 && node.State.Lead is null: _nodes[id] = Started(id, node.Disk); break;
                default: Serve(id, node.Request); break;
            }
            return _backups.Add((id, _nodes[id].Disk)) || _committed.Count > committed;
        }

        public IEnumerable<Dictionary<BrokerId, ReplicaDisk>> Restarts() =>
            from backup in _backups
            from absent in _all.Count > 2 ? _all.Remove(backup.Owner).Append(BrokerId.None) : [BrokerId.None]
            select _all.Where(id => id != absent)
                .ToDictionary(id => id, id => id == backup.Owner ? backup.Disk : _nodes[id].Disk);

        public BrokerId Elect(Dictionary<BrokerId, ReplicaDisk> disks)
        {
            var state = _state with { Leader = BrokerId.None, Isr = [], Elr = _all, Restarted = _all };
            var logs = disks.ToImmutableSortedDictionary(d => d.Key, d => LogExtent.Of(Started(d.Key, d.Value).State));
            return new LeaderChoice(new("t", 0), [.. _all], state, [.. logs.Keys], logs, Settings.MinInSync)
            {
                Stopping = [],
                Vouching = [],
                Damaged = [],
                HasWaited = true,
            }.Leader(acceptsLoss: false);
        }

        public bool HasCommitted(ReplicaDisk disk) => disk.Records!.Take(_committed.Count).SequenceEqual(_committed);

        private static Replica CoreOf(BrokerId id) => new(id, lagTimeMaxMs: 1000);

        private static ReplicaNode Started(BrokerId id, ReplicaDisk disk) =>
            new(CoreOf(id).Recover(disk.Read(), Settings, cleanly: true), disk);

        private void Serve(BrokerId id, ReplicaEffect? request)
        {
            if (request is AskEpochEnd ask)
            {
                var leader = _nodes[ask.Leader].State;
                var (error, end) = CoreOf(ask.Leader).EpochEndOffset(leader, ask.LeaderEpoch, ask.Epoch);
                Take(id, new EpochEndAnswered(ask.LeaderEpoch, ask.Epoch, error, end));
            }
            else if (request is Fetch fetch)
            {
                var received = new FetchReceived(id, new(1), fetch.LeaderEpoch, fetch.From, 0) { Registered = new(1) };
                var answer = Take(fetch.Leader, received).ToFollower!;
                if (_random.Next(3) == 0) return;       // The response is lost.
                var (answered, records) = _nodes[fetch.Leader].Disk
                    .Read(answer with { UpTo = Math.Min(answer.UpTo, answer.From + 1 + _random.Next(2)) });
                Take(id, answered, records);
            }
        }

        private ReplicaStep Take(BrokerId id, ReplicaInput input, Sequence<HistoryRecord>? arriving = null)
        {
            var step = _nodes[id].Take(CoreOf(id), input, arriving);
            var node = _nodes[id] = step.Node;
            if (node.State.HighWatermark > _committed.Count)
                _committed = [.. node.Disk.Records!.Take((int)node.State.HighWatermark)];
            if (!node.WantsFlush) return step;
            _nodes[id] = node with { WantsFlush = false, Disk = node.Disk with { Flushed = node.Disk.End } };
            Take(id, new Flushed(node.Disk.End));
            return step;
        }
    }
}
