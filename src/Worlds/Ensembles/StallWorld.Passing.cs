using Reference.Checking;
using Reference.Worlds.Partitions;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

internal sealed partial record StallWorld
{
    /// <summary>Carries out the events of one simulation step, and advances the servers' timers and disks.</summary>
    private sealed class Passing(StallWorld world, int order)
    {
        private const int HalvesPerTick = 2, OverdueHalves = SyncLimit * HalvesPerTick, MaxEvents = 2000;

        private static readonly TimedSetup Times = new(InitLimit, SyncLimit, 0, 0, 0, 0);
        private static readonly Alarm[] Alarms = Enum.GetValues<Alarm>();

        private readonly int[] _timers = world.Timers.IsDefault
            ? [.. Enumerable.Range(0, Servers).SelectMany(_ => Alarms.Select(Times.TicksOf).Append(0))]
            : [.. world.Timers];

        private Draws _draws = new((ulong)(order + Orders * world.Now));
        private int _events;

        public ZabWorld Ensemble { get; private set; } = world.Ensemble;

        public ImmutableArray<int> Timers => [.. _timers];

        public List<DiagramRow> Rows { get; } = [];

        public void Tick()
        {
            for (var i = 0; i < Servers; i++)
            {
                var setup = Ensemble.Setup with { Proposals = Ensemble.Setup.Proposals + 1 };
                Do(i, ensemble => (ensemble with { Proposals = 1, Setup = setup }).After(new(ZabMoves.Propose, i)));
            }
            for (var half = 0; half < HalvesPerTick; half++)
            {
                Settle();
                for (var i = 0; i < Servers; i++) Age(i);
            }
            Settle();
        }

        public void Restart(int i, int ticksDown)
        {
            Do(i, ensemble => (ensemble with { Crashes = 1 }).After(new(ZabMoves.Crash, i)));
            Settle();
            for (; ticksDown > 0; ticksDown--) Tick();
            Do(i, ensemble => ensemble.After(new(ZabMoves.Restart, i)));
            Settle();
        }

        public void Break(int a, int b)
        {
            Move cut = new(ZabMoves.Break, Math.Min(a, b), Math.Max(a, b));
            Do(cut.Owner, ensemble => (ensemble with { Breaks = 1 }).After(cut));
            Settle();
        }

        private static int SlotOf(int server, int timer) => server * (Alarms.Length + 1) + timer;

        private static string? NewsOf(NodeState? before, NodeState? after) => (before, after) switch
        {
            (null, _) or (_, null) => null,
            ({ IsStalled: false }, { IsStalled: true }) => "stands back",
            ({ Leading: null }, { Leading: not null }) => "wins the election",
            ({ Leading: not null }, { Leading: null }) => "steps down",
            ({ Following: not null }, { Following: null, IsStalled: true }) => "leaves its leader",
            ({ Following: null }, { Following: not null }) => $"follows {after.Leader}",
            _ => after.IsEstablished && after.Delivered > before.Delivered ? $"commits {after.Delivered}" : null,
        };

        private ref int BusyFor(int server) => ref _timers[SlotOf(server, Alarms.Length)];

        private void Age(int i)
        {
            BusyFor(i) = Ensemble.Servers[i].Pending.IsEmpty ? 0 : BusyFor(i) + 1;
            if (BusyFor(i) is OverdueHalves or InitLimit * HalvesPerTick)
                Do(i, ensemble => ensemble.WithOverdueWrite(i));
            foreach (var alarm in Alarms) _timers[SlotOf(i, (int)alarm)]--;
            foreach (var alarm in Alarms.Select(alarm => (int)alarm))
                if ((Ensemble.Servers[i].Alarms >> alarm & 1) != 0 && _timers[SlotOf(i, alarm)] <= 0)
                    Do(i, ensemble => ensemble.After(new(ZabMoves.Fire, i, 0, alarm)), fired: 1 << alarm);
        }

        /// <summary>
        /// Runs all events that take no simulated time, such as message deliveries and writes to healthy disks.
        /// </summary>
        private void Settle()
        {
            while (Ensemble.Broken is null && _events++ < MaxEvents
                && Ensemble.ListMoves().FindAll(IsDue) is [_, ..] due)
            {
                var move = due[order == 0 ? 0 : _draws.Below(due.Count)];
                if (move.Kind == ZabMoves.Persist) BusyFor(move.Owner) = 0;
                Do(move.Owner, ensemble => ensemble.After(move));
            }
        }

        private bool IsDue(Move move) => move.Kind switch
        {
            ZabMoves.Deliver => true,
            ZabMoves.Connect => world.Uncut == None || world.Uncut == move.Owner || world.Uncut == move.Other,
            ZabMoves.Persist => move.Owner != world.Hung && move.Detail == Ensemble.Servers[move.Owner].Pending.Count
                && (!world.IsCrawling || BusyFor(move.Owner) > OverdueHalves),
            _ => false,
        };

        /// <summary>
        /// Applies one event to a server. Its other timers are cleared during the event, so that the timers that the
        /// event sets can be recognised and restarted.
        /// </summary>
        private void Do(int i, Func<ZabWorld, ZabWorld?> take, int fired = 0)
        {
            var before = Ensemble.Servers[i];
            var cleared = Ensemble with { Servers = Ensemble.Servers.SetItem(i, before with { Alarms = fired }) };
            if (Ensemble.Broken is not null || take(cleared) is not { } after) return;
            var server = after.Servers[i];
            foreach (var alarm in Alarms)
                if ((server.Alarms >> (int)alarm & 1) != 0) _timers[SlotOf(i, (int)alarm)] = Times.TicksOf(alarm);
            if (server.State is not null) server = server with { Alarms = before.Alarms & ~fired | server.Alarms };
            Ensemble = after with { Servers = after.Servers.SetItem(i, server) };
            if (NewsOf(before.State, server.State) is { } news) Rows.Add(new(i + 1, news));
        }
    }
}
