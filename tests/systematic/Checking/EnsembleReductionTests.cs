using System.Collections.Concurrent;
using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;

namespace Reference.Systematic.Checking;

/// <summary>Compares the search that skips ids and orders with one that visits each state of the same world.</summary>
public class EnsembleReductionTests
{
    [Fact, Trait("Tier", "Full")]
    public void Symmetry_keeps_one_of_the_states_that_differ_in_ids()
    {
        var setup = EnsembleWorlds.Oracle(rounds: 1, crashes: 1, proposals: 0);
        var renamings = ServerRenaming.AllOf(setup);

        var (reduced, whole) = Compare(setup, world => [renamings.Min(renaming => HashOf(world, renaming))]);

        Assert.Equal(6, renamings.Length);
        Assert.InRange(whole.States, 5 * reduced.States, 6 * reduced.States);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Rules_that_prefer_an_id_are_searched_without_symmetry(bool onlyInAnAlarm)
    {
        var setup = EnsembleWorlds.Oracle(s => onlyInAnAlarm ? new FirstSetsAnAlarm(s) : new ThirdSkipsAnEpoch(s),
            rounds: 1, crashes: 0, proposals: 0);

        var (reduced, whole) = Compare(setup, world => [world.Fingerprint(0)]);

        Assert.Equal(whole.States, reduced.States);
    }

    [Theory, InlineData(false), InlineData(true), Trait("Tier", "Nightly")]
    public void Skipping_orders_keeps_each_state_of_a_server_and_each_history(bool broadcasts)
    {
        var setup = broadcasts ? EnsembleWorlds.WithObserver(EnsembleWorlds.Full(rounds: 1))
            : EnsembleWorlds.Election(crashes: 0);

        var (reduced, whole) = Compare(setup, world =>
        [
            .. world.Servers.Select((server, i) => Fingerprint.Of(server, (ulong)i)),
            Fingerprint.Of(world.Observed),
        ]);

        Assert.True(reduced.States < whole.States, $"{reduced}; {whole}");
    }

    private static (Exploration Reduced, Exploration Whole) Compare(ZabSetup setup, Func<ZabWorld, ulong[]> outcomes)
    {
        ConcurrentDictionary<ulong, bool> some = [], all = [];
        var reduced = ZabModel.Explore(setup, 0, new(), world => Note(some, world));
        var whole = Explorer.Run(new ZabModel(setup, 0, world => Note(all, world)));

        Assert.True(reduced.Fixpoint && whole.Fixpoint, $"{reduced}; {whole}");
        Assert.Equal(all.Keys.Order(), some.Keys.Order());
        return (reduced, whole);

        Broken? Note(ConcurrentDictionary<ulong, bool> seen, ZabWorld world)
        {
            foreach (var outcome in outcomes(world)) seen[outcome] = true;
            return null;
        }
    }

    private static ulong HashOf(ZabWorld world, ServerRenaming renaming)
    {
        var order = Enumerable.Range(0, world.Servers.Length).OrderBy(renaming.Of).ToArray();
        var f = new Fingerprint(0);
        foreach (var i in order)
        {
            f.Add(renaming.Of(world.Servers[i]));
            foreach (var peer in order.Except([i])) f.AddAll(world.Links.Queue(i, peer));
        }
        return f.Value;
    }

    private sealed class FirstSetsAnAlarm(PeerSettings settings) : Peer(settings)
    {
        protected override Step<NodeState, Effect> SendCEpoch(NodeState s) =>
            Self.Value == 1 ? base.SendCEpoch(s).Then(new SetAlarm(Alarm.Heartbeat)) : base.SendCEpoch(s);
    }

    private sealed class ThirdSkipsAnEpoch(PeerSettings settings) : Peer(settings)
    {
        protected override int EpochAfter(int accepted) => accepted + (Self.Value == 3 ? 2 : 1);
    }
}
