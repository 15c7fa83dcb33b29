using Reference.Checking;
using Reference.Models;
using Reference.Worlds.Nodes;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Worlds.Ensembles;

internal sealed partial record EditedFilesWorld
{
    /// <summary>Hosts each server's <see cref="Peer"/> and <see cref="Reconfigurer"/> during one move.</summary>
    private sealed class Hosts(EditedFilesWorld world)
    {
        private const int MaxSteps = 2000;

        private static readonly Alarm[] Timers =
            [Alarm.ElectionSettles, Alarm.ElectionResend, Alarm.Heartbeat, Alarm.Discovery];

        private readonly SortedDictionary<NodeId, Server> _servers = new(world.Servers.ToDictionary(s => s.Id));
        private readonly List<Sent> _inFlight = [.. world.InFlight];
        private readonly Dictionary<NodeId, KeepLinks> _links = [];
        private EditedFilesWorld _world = world with { IsQuiet = false };

        public EditedFilesWorld World => _world with { Servers = [.. _servers.Values], InFlight = [.. _inFlight] };

        private IEnumerable<Server> Running => _servers.Values.Where(server => server.Zab is not null);

        public void Stop(Server server)
        {
            _servers[server.Id] = server with { Zab = null };
            foreach (var peer in Running.Where(peer => peer.Zab!.Connected.Contains(server.Id)).ToList())
                Take(peer.Id, new Disconnected(server.Id));
            _inFlight.RemoveAll(sent => sent.From == server.Id || sent.To == server.Id);
        }

        /// <summary>As in a real dataDir, the voters of the old config file stay stored as the initial
        /// voters.</summary>
        public void Start(NodeId id)
        {
            var server = _servers[id];
            var disk = server is { IsFounder: true, IsEdited: true }
                ? server.Disk with { Founders = _world.Files.Before.Voters }
                : server.Disk;
            var rules = RulesOf(id);
            if (rules.Take(rules.Initial, new FolderRead(disk)).Effects is [RefuseStart]) _world = World.Stuck();
            _servers[id] = server with { Disk = disk, Zab = Peer.Recover(disk) };
            Take(id, new Started());
        }

        public void Write(NodeId leader, byte content) => Take(leader, new Proposed(new(new[] { content })));

        /// <summary>Runs until a configuration reaches a disk, or until no timer changes anything.</summary>
        public void Run()
        {
            foreach (var server in Running.ToList()) Report(server.Id);
            var (logged, idleTimers) = (Logged(), 0);
            for (var steps = 0; _world.Broken is null && Logged() == logged; steps++)
            {
                if (steps == MaxSteps) _world = World.Stuck();
                else if (Step()) continue;
                else if (idleTimers < Timers.Length) idleTimers = Fire(Timers[idleTimers]) ? 0 : idleTimers + 1;
                else
                {
                    _world = _world with { IsQuiet = true };
                    return;
                }
            }

            int Logged() => _servers.Values.Sum(server => server.Disk.History.Configurations.Count);
        }

        /// <summary>Fires a timer at all servers, and returns whether any of them has changed.</summary>
        private bool Fire(Alarm alarm)
        {
            var before = Running.ToList();
            foreach (var server in before.Where(s => IsAwaited(alarm, s.Zab!)))
                Take(server.Id, new AlarmFired(alarm));
            return before.Exists(old => HashOf(old) != HashOf(_servers[old.Id]));

            // A voter counts each resent vote, until its candidate's own arrives.
            static ulong HashOf(Server server) => Kernel.Fingerprint.Of(server.Zab! with { UnansweredVotes = 0 });
        }

        private static bool IsAwaited(Alarm alarm, NodeState s) => alarm != Alarm.ElectionSettles || s.Settling;

        /// <summary>Ends or opens a link, delivers a message, or finishes a server's writes, in that order.</summary>
        private bool Step()
        {
            foreach (var (a, b) in Running.SelectMany(_ => Running, (a, b) => (a, b)))
            {
                var (isOpenHere, isOpenThere) = (a.Zab!.Connected.Contains(b.Id), b.Zab!.Connected.Contains(a.Id));
                if (isOpenHere && !isOpenThere)
                {
                    Take(a.Id, new Disconnected(b.Id));
                    _inFlight.RemoveAll(m => (m.From, m.To) == (a.Id, b.Id) || (m.To, m.From) == (a.Id, b.Id));
                    return true;
                }
                if (isOpenThere || !_links[a.Id].Dialed.Contains(b.Id)) continue;
                if (_links[b.Id].Own is null || !_links[b.Id].Admits(a.Id)) continue;
                Take(a.Id, new Connected(b.Id));
                Take(b.Id, new Connected(a.Id));
                return true;
            }
            if (_inFlight is [var (from, to, message), ..])
            {
                _inFlight.RemoveAt(0);
                Take(to, new Received(from, message));
                return true;
            }
            if (Running.FirstOrDefault(server => !server.Zab!.Outstanding.Writes.IsEmpty) is not { } writer)
                return false;
            var writes = writer.Zab!.Outstanding.Writes;
            var node = PeerNode.On(writer.Disk) with { Pending = writes };
            _servers[writer.Id] = writer with { Disk = node.AfterWrites(writes.Count).Disk };
            Take(writer.Id, new Persisted(writes.Count));
            return true;
        }

        private void Take(NodeId id, Input input)
        {
            var (server, zab) = (_servers[id], RulesOf(id).Zab);
            var step = zab.Take(server.Zab!, input);
            _servers[id] = server with { Zab = step.State };
            if (_world.Broken is null && ProvedModels.Refuses(zab, server.Zab!, input, step) is { } refusal)
                _world = _world with { Broken = new(ZabJudge.Invariant, ZabJudge.Claim, $"{refusal}") };
            foreach (var effect in step.Effects)
            {
                if (effect is Send send) _inFlight.Add(new(id, send.To, send.Message));
                else Observe(effect, step.State);
            }
            if (!ReferenceEquals(step.State, server.Zab)) Report(id);
        }

        private void Observe(Effect effect, NodeState s)
        {
            if (effect is Activate && s.Leading is not null)
                Check(ReconfigInvariants.EditsLoseNoWrite, (_world.Acknowledged, s.Durable.History));
            if (effect is not Deliver(var zxid, var txn)) return;
            if (!txn.Bytes.IsEmpty && !_world.Acknowledged.Contains(new(zxid, txn)))
                _world = _world with { Acknowledged = _world.Acknowledged.Add(new(zxid, txn)) };
            if (txn.Members is { IsJoint: false }) _world = _world with { IsChanged = true };
        }

        private void Report(NodeId id)
        {
            var (s, rules) = (_servers[id].Zab!, RulesOf(id));
            var report = new ZabChanged(s, IsServing: false, HasStoredFounders: false)
            {
                Files = s.Connected.Add(id).ToImmutableSortedDictionary(one => one, one => RulesOf(one).Zab.Configured),
            };
            var effects = rules.Take(rules.Initial, report).Effects;
            if (effects.OfType<KeepLinks>().FirstOrDefault() is { } links) _links[id] = links;
            else if (!_links.ContainsKey(id)) _links[id] = LinksWhileSynchronizing(rules, report);
            if (effects.OfType<ProposeChange>().FirstOrDefault() is not { } change) return;

            Take(id, new Proposed(new(default) { Members = change.Wanted }));
            Check(ReconfigInvariants.AnEditChangesTheMembersOnce, (_world.Files.Before,
                [.. _servers.Values.Where(server => server.IsEdited).Select(server => server.Id)],
                _servers[id].Zab!.Durable.History.Configurations.Count(members => members.IsJoint)));
        }

        /// <summary>A server that synchronizes keeps the links that it had in discovery.</summary>
        private static KeepLinks LinksWhileSynchronizing(Reconfigurer rules, ZabChanged report) =>
            rules.Take(rules.Initial, report with { Zab = report.Zab with { Phase = Phase.Discovery } })
                .Effects.OfType<KeepLinks>().Single();

        private Reconfigurer RulesOf(NodeId id) =>
            _world.Files.RulesOf(id, _servers[id].IsEdited, _servers[id].IsFounder);

        private void Check<T>(Invariant<T> invariant, T facts)
        {
            if (_world.Broken is null && !invariant.Holds(facts))
                _world = _world with { Broken = new(invariant.Rule, invariant.Claim, $"{facts}") };
        }
    }
}
