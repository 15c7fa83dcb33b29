using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;

namespace Reference.Worlds.Clusters;

internal sealed partial record ReachWorld
{
    /// <summary>Carries out the events of one simulation step. ZooKeeper and working links respond instantly.</summary>
    /// <param name="world">The state before the step, including the fault that is active during it.</param>
    /// <param name="first">The broker that acts first, and so wins races.</param>
    private sealed class Passing(ReachWorld world, int first)
    {
        private const int MaxInputs = 5000;

        private readonly Node[] _brokers = [.. world.Brokers];
        private readonly Queue<(int Broker, Input Input)> _inputs = [];
        private int _taken;

        public MetadataStore Store { get; private set; } = world.Store;

        public ImmutableArray<Node> Brokers => [.. _brokers];

        public List<DiagramRow> Rows { get; } = [];

        public ulong Reached { get; private set; }

        public Breach? Breach { get; private set; }

        private IEnumerable<int> Running => Enumerable.Range(first, Size).Select(i => i % Size).Where(world.IsUp);

        /// <summary>
        /// Starts a broker process, which replaces its old registration. The old session keeps its other ephemeral
        /// znodes, such as <c>/controller</c>.
        /// </summary>
        public void Start(int i)
        {
            Store = Store.OpenSession();
            _brokers[i] = new() { Client = StoreClient.Of(Store.Zxid) };
            var key = MetadataKey.Broker(IdOf(i));
            Write(i, [new RemoveEntry(key)]);
            Write(i, [new CreateEntry(key, new BrokerRegistration([]), Ephemeral: true)]);
            _inputs.Enqueue((i, new Connected(_brokers[i].Client.Session)));
            Settle();
        }

        /// <summary>Runs one probe round, and returns whether the partition can commit afterwards.</summary>
        public bool Round()
        {
            for (var half = 0; half < 2; half++)
            {
                foreach (var i in Running)
                {
                    foreach (var alarm in _brokers[i].Host.Alarms.Where(alarm => alarm is not ProbeRoundEnds))
                        _inputs.Enqueue((i, new AlarmFired(alarm)));
                    ProbeAll(i);
                    if (_brokers[i].Controller is { Value: > 0 } controller && controller != IdOf(i))
                        Probe(i, controller, BrokerEpoch.Unknown);
                }
                Settle();
            }
            foreach (var i in Running)
                foreach (var alarm in _brokers[i].Host.Alarms.OfType<ProbeRoundEnds>())
                    _inputs.Enqueue((i, new AlarmFired(alarm)));
            Settle();
            return Replicate();
        }

        private bool Replicate()
        {
            if (StateIn(Store) is not { Leader.Value: > 0 } state) return false;
            var leader = state.Leader.Value - 1;
            var fetching = BrokerSet.Of(Running
                .Where(i => _brokers[i].Epoch == state.LeaderEpoch && world.Connects(i, leader)).Select(IdOf));
            if (!fetching.Contains(state.Leader)) return false;
            for (var i = 0; i < Size; i++)
                _brokers[i] = _brokers[i] with { Lag = fetching.Contains(IdOf(i)) ? 0 : _brokers[i].Lag + 1 };

            var isr = fetching.Union(BrokerSet.Of(state.Isr.Where(id => _brokers[id.Value - 1].Lag <= LagRounds)));
            if (!isr.Equals(state.Isr))
            {
                var elr = isr.Count >= MinInSync ? BrokerSet.Empty : state.Isr.Union(state.Elr).Except(isr);
                var changed = new PartitionEntry(state with { Isr = isr, Elr = elr });
                Rows.Add(new(leader + 1, $"changes the ISR to {isr}"));
                Write(leader,
                [
                    new SetEntry(MetadataKey.Partition(Partition), changed, state.Version),
                    BrokerZnodes.IsrNote(Partition, Store.Zxid),
                ]);
                Settle();
            }
            return isr.Count >= MinInSync && isr.Equals(fetching);
        }

        private void Settle()
        {
            while (Breach is null && _taken++ < MaxInputs && _inputs.TryDequeue(out var next))
            {
                var (i, step) = (next.Broker, _brokers[next.Broker].Host.Take(world.Cores[next.Broker], next.Input));
                _brokers[i] = _brokers[i] with { Host = step.Node };
                if (step.Activates)
                {
                    Rows.Add(new(i + 1, "becomes the controller"));
                    _inputs.Enqueue((i, new ProbingStarted()));
                }
                foreach (var broker in step.Probed) Probe(i, broker.Id, broker.Epoch);
                foreach (var request in step.ToStore) Serve(i, request);
                foreach (var (to, request) in step.ToBrokers) _inputs.Enqueue((i, Send(i, to.Value - 1, request)));
                Breach ??= Breach.Of(step.Judge(world.Checked));
            }
        }

        private void Serve(int i, Effect request)
        {
            var (client, change, response) = _brokers[i].Client.Serve(Store, request);
            _brokers[i] = _brokers[i] with { Client = client };
            Publish(change);
            if (change is not null) JudgeWrite(i, StateIn(change.Before), ControllerIn(change.Before));
            if (response is not null) _inputs.Enqueue((i, response));
        }

        private void ProbeAll(int i)
        {
            if (_brokers[i].Host.State is not { Phase: ControllerPhase.Active } active) return;
            foreach (var broker in active.Brokers.Values) Probe(i, broker.Id, broker.Epoch);
        }

        private void Probe(int i, BrokerId to, BrokerEpoch epoch)
        {
            if (world.Connects(i, to.Value - 1)) _inputs.Enqueue((i, new ProbeAnswered(to, epoch, UnreachedBy(to))));
            else if (world.Refuses(i, to.Value - 1)) _inputs.Enqueue((i, new ProbeRefused(to, epoch)));
        }

        private BrokerSet UnreachedBy(BrokerId follower) => StateIn(Store) is { Leader.Value: > 0 } state
            && _brokers[follower.Value - 1].Epoch == state.LeaderEpoch
            && !world.Connects(follower.Value - 1, state.Leader.Value - 1) ? [state.Leader] : BrokerSet.Empty;

        private Input Send(int from, int to, ControllerRequest request)
        {
            if (!world.Connects(from, to)) return new Unanswered(IdOf(to), request.BrokerEpoch);
            if (request is UpdateMetadata) _brokers[to] = _brokers[to] with { Controller = request.Controller };
            if (request is LeaderAndIsr { Partitions: [var order] } && order.State.LeaderEpoch > _brokers[to].Epoch)
                _brokers[to] = _brokers[to] with { Epoch = order.State.LeaderEpoch, Lag = 0 };
            return new Answered(IdOf(to), request.BrokerEpoch, ErrorCode.None, []);
        }

        private void JudgeWrite(int i, PartitionState? before, BrokerId? controller)
        {
            if (StateIn(Store) is { } after && before is not null && after.LeaderEpoch != before.LeaderEpoch)
            {
                Rows.Add(new(i + 1, $"chooses leader {after.Leader} with the ISR {after.Isr}"));
                if (after.Leader != before.Leader && world.IsUp(before.Leader.Value - 1)) Reached |= 2;
                Judge(i, before.Isr, after.Isr, "from the ISR");
            }
            if (controller is not { } old || ControllerIn(Store) is not null) return;

            Rows.Add(new(i + 1, old == IdOf(i) ? "gives way" : $"evicts controller {old}"));
            if (old == IdOf(i)) Reached |= 1;
            else if (_brokers[i].MayEvict) _brokers[i] = _brokers[i] with { MayEvict = false };
            else Judge(i, [old], BrokerSet.Empty, "as the controller");
        }

        private void Judge(int writer, BrokerSet had, BrokerSet has, string role)
        {
            if (world.Healthy.Contains(IdOf(writer))) return;
            Breach ??= world.Check(ClusterProgress.HealthyBrokersKeepTheirRoles, (had, has, world.Healthy),
                () => RoleLost(writer, had.Except(has).First(world.Healthy.Contains), role));
        }

        private void Write(int i, ImmutableArray<MetadataOperation> operations) =>
            Publish(StoreChange.Of(Store, _brokers[i].Client.Session, operations, out _));

        private void Publish(StoreChange? change)
        {
            if (change is null) return;
            (Store, Breach) = (change.After, Breach ?? Breach.Of(change.Judge(world.Checked)));
            foreach (var i in Running)
            {
                var client = _brokers[i].Client.Notice(change, changed => _inputs.Enqueue((i, changed)));
                _brokers[i] = _brokers[i] with { Client = client };
            }
        }
    }
}
