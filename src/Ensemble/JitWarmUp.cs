using System.Buffers;
using MessagePack;
using Reference.Wire.Peers;
using Reference.Zab;
using Service = Reference.Coordination;

namespace Reference.Ensemble;

/// <summary>Warms up .NET's JIT compiler at server startup by simulating an election and a change of leader. Otherwise,
/// compilation would delay the first real change of leader.</summary>
public static class JitWarmUp
{
    private const int MaxSteps = 5_000;

    /// <summary>Warms up the JIT compiler by simulating an election and a change of leader. This takes a few tenths of
    /// a second, and doesn't affect the real server's state.</summary>
    /// <returns>The number of leaders that were established. It should be 2.</returns>
    public static int Run() => new Simulation().Run();

    private sealed class Simulation
    {
        private static readonly ImmutableSortedSet<NodeId> Members = [new(1), new(2), new(3)];

        private readonly Dictionary<NodeId, (Peer Core, NodeState State)> _peers =
            Members.ToDictionary(id => id, id => (new Peer(new(id, Members)), Peer.Recover(Durable.New)));
        private readonly Dictionary<NodeId, (Service.Server Core, Service.ServerState State)> _services =
            Members.ToDictionary(id => id, ServiceOf);
        private readonly Queue<(NodeId To, Input Input)> _inputs = [];
        private readonly ArrayBufferWriter<byte> _wire = new();

        public int Run()
        {
            foreach (var id in Members) _inputs.Enqueue((id, new Started()));
            foreach (var id in Members)
                foreach (var other in Members.Remove(id)) _inputs.Enqueue((id, new Connected(other)));
            if (RunUntilIdle() is not { } leader) return 0;
            foreach (var txn in (byte[][])[[1], [2], [3]]) _inputs.Enqueue((leader, new Proposed(new(txn))));
            RunUntilIdle();
            _peers.Remove(leader);
            foreach (var id in _peers.Keys) _inputs.Enqueue((id, new Disconnected(leader)));
            return RunUntilIdle() is null ? 1 : 2;
        }

        /// <summary>Runs the simulated servers until they have nothing left to do. Returns their leader, or null if
        /// they have no leader.</summary>
        private NodeId? RunUntilIdle()
        {
            for (var steps = 0; steps < MaxSteps && _inputs.TryDequeue(out var next); steps++)
            {
                if (!_peers.TryGetValue(next.To, out var peer)) continue;
                var step = peer.Core.Take(peer.State, next.Input);
                _peers[next.To] = (peer.Core, step.State);
                foreach (var effect in step.Effects) Run(next.To, effect);
            }
            foreach (var (id, peer) in _peers)
                if (peer.State.IsEstablished) return id;
            return null;
        }

        private void Run(NodeId self, Effect effect)
        {
            switch (effect)
            {
                case Send e when _peers.ContainsKey(e.To):
                    _inputs.Enqueue((e.To, new Received(self, OverTheWire(e.Message))));
                    break;
                case Persist:
                    _inputs.Enqueue((self, new Persisted(1)));
                    break;
                case Disconnect e when _peers.ContainsKey(e.Peer):
                    _inputs.Enqueue((e.Peer, new Disconnected(self)));
                    _inputs.Enqueue((e.Peer, new Connected(self)));
                    _inputs.Enqueue((self, new Connected(e.Peer)));
                    break;
                case SetAlarm { Alarm: Alarm.ElectionSettles } e:
                    _inputs.Enqueue((self, new AlarmFired(e.Alarm)));
                    break;
                case Activate e:
                    Take(self, new Service.Activated(e.Epoch, new(e.Leader.Value), default));
                    break;
                case Depose:
                    Take(self, new Service.Deposed());
                    break;
            }
        }

        private void Take(NodeId self, Service.Input input)
        {
            var (core, state) = _services[self];
            _services[self] = (core, core.Take(state, input).State);
        }

        private Message OverTheWire(Message message)
        {
            _wire.ResetWrittenCount();
            var writer = new MessagePackWriter(_wire);
            ZabCodec.Write(ref writer, message);
            writer.Flush();
            var reader = new MessagePackReader(_wire.WrittenMemory);
            return ZabCodec.Read(ref reader);
        }

        private static (Service.Server, Service.ServerState) ServiceOf(NodeId id)
        {
            var server = new Service.Server(new(new(id.Value)));
            return (server, server.InitialState(Service.ServiceState.Initial));
        }
    }
}
