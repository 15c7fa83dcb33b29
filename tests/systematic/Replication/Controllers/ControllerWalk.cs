using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Systematic.Replication.Controllers;

/// <summary>Simulates random faults in a small cluster while clients create, extend and delete topics. After the last
/// fault, the cluster must recover.</summary>
public class ControllerWalkTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory, MemberData(nameof(Seeds))]
    public void Simulated_clusters_keep_all_invariants_and_recover_after_faults(int hundred)
    {
        for (var seed = hundred * 100; seed < hundred * 100 + 15; seed++) Simulate(seed);
    }

    [Fact]
    public void Simulated_runs_reach_every_goal()
    {
        var reached = new HashSet<string>();
        for (var seed = 1; seed <= 600 && reached.Count < ControllerState.Goals.Length; seed++)
            reached.UnionWith(Simulate(seed).Reached);
        Assert.Empty(ControllerState.Goals.Select(g => g.Name).Except(reached));
    }

    [Fact, Trait("Rule", "CTRL-MOVE-5"), Trait("Rule", "CTRL-MOVE-6")]
    public void Moves_and_elections_end_after_faults()
    {
        for (var seed = 1; seed <= 100; seed++)
        {
            var cluster = new SmallCluster(seed: seed, settings: s => s with { MinInsyncReplicas = 2 });
            cluster.StartAll();
            cluster.Create(SmallCluster.Topic("t", [], 1, 2));
            var random = new Random(seed);
            for (var i = 0; i < 900; i++)
            {
                if (random.Next(15) == 0) InjectEvent(cluster, random);
                else if (random.Next(15) == 0) Operate(cluster, random);
                else if (!cluster.Step() && random.Next(3) == 0) cluster.FireAlarms();
            }
            Heal(cluster);
            cluster.WriteIsr(Operator.T0, BrokerSet.Of(cluster.AssignmentOf("t").Partitions[0]), []);
            cluster.Run();

            cluster.AssertHealed();
            var assignment = cluster.AssignmentOf("t");
            Assert.True(assignment is { Moves.IsEmpty: true, Leftovers.IsEmpty: true }, $"seed {seed}: {assignment}");
            Assert.Equal(assignment.Partitions[0].Order(),
                cluster.Nodes.Values.Where(n => n.Replicas.ContainsKey(Operator.T0)).Select(n => n.Id));
            Assert.Null(cluster.Store.Read(MetadataKey.Reassignments).Node);
            Assert.Empty(cluster.Active.State.Calls);
        }
    }

    private static void Operate(SmallCluster cluster, Random random)
    {
        var replicas = Operator.Ids([.. Enumerable.Range(1, 3).OrderBy(_ => random.Next()).Take(1 + random.Next(3))]);
        var target = new PartitionTarget(Operator.T0, replicas);
        var kind = random.Next(8);
        if (kind == 0) cluster.Write(0, new CreateEntry(MetadataKey.Reassignments, new TargetList([target])));
        else if (kind > 3 || cluster.Nodes.Values.All(n => n.State.Phase != ControllerPhase.Active))
            ChangeIsr(cluster, random);
        else if (kind == 1) cluster.Call(c => new HoldElections(c, [], All: true, Unclean: false, 0));
        else cluster.Call(c => new MovePartitions(c, [target with { Cancels = random.Next(3) == 0 }], 0));
    }

    public static SmallCluster Simulate(int seed, Func<ControllerSettings, Controller>? controller = null,
        int steps = 900)
    {
        var random = new Random(seed);
        var cluster =
            new SmallCluster(seed: seed, controller: controller, settings: s => s with { MinInsyncReplicas = 2 });
        try
        {
            foreach (var id in cluster.Nodes.Keys) cluster.Start(id);
            for (var i = 0; i < steps; i++)
            {
                if (random.Next(12) == 0) InjectEvent(cluster, random);
                else if (!cluster.Step() && random.Next(3) == 0) cluster.FireAlarms();
            }
            Heal(cluster);
            cluster.AssertHealed();
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(
                $"seed {seed}: {e.Message}\n{string.Join('\n', cluster.Log.TakeLast(200))}", e);
        }
        return cluster;
    }

    private static void InjectEvent(SmallCluster cluster, Random random)
    {
        var node = cluster.Nodes.Values.ElementAt(random.Next(cluster.Nodes.Count));
        var active = cluster.Nodes.Values.FirstOrDefault(n => n.State.Phase == ControllerPhase.Active);
        var topic = $"t{random.Next(3)}";
        switch (random.Next(23))
        {
            case 0 or 1 when node.IsUp:
                cluster.Kill(node.Id);
                if (random.Next(2) == 0) cluster.EndSession(node.Id);
                break;
            case 2: cluster.EndSession(node.Id); break;
            // An operator deletes the znode to get another controller.
            case 17: cluster.Write(0, new RemoveEntry(MetadataKey.Controller)); break;
            case 15: cluster.EndOldSessions(node.Id); break;
            case 0 or 1 when !node.IsUp:
                cluster.Start(node.Id, tailKept: node.HasTailMark && random.Next(3) > 0);
                node.HasTailMark = node.Registration.TailKept;
                break;
            case 3 when node.IsUp && node.State.Session != 0: cluster.Disconnect(node.Id, random.Next(4)); break;
            case 4 when node.IsUp && node.State.Session == 0: cluster.Connect(node.Id); break;
            case 5 when node.IsUp && node.State.Session != 0: cluster.Expire(node.Id); break;
            case 6 or 7 or 8 when active is not null:
                cluster.Call(c => new CreateTopics(c, [SmallCluster.Topic(topic, 1 + random.Next(2), 3)], 1000, false));
                break;
            case 9 when active is not null:
                cluster.Call(c => new CreatePartitions(c, [new(topic, 1 + random.Next(3), [])], 1000, false));
                break;
            case 10 when active is not null: cluster.Call(c => new DeleteTopics(c, [topic], 1000)); break;
            case 11 when active is not null:
                cluster.Call(c => new ControlledShutdown(c, node.Id, node.Registration.Epoch));
                break;
            case 12 when active is not null: cluster.Take(active, true, new ElectPreferred([])); break;
            case 13: ChangeIsr(cluster, random); break;
            case 16 when cluster.Nodes.Values.Count(n => n.IsUp) == 2:
                foreach (var n in cluster.Nodes.Values.Where(n => n.IsUp)) cluster.Kill(n.Id);
                break;
            case 18 or 19 when cluster.Nodes.Values.FirstOrDefault(n => n.IsUp && n.Sent.Count > 0) is { } from:
                cluster.Break(from, from.Sent.Keys.First(), lost: random.Next(2) == 0);
                break;
            case 20: cluster.DeliverLate(node); break;
            // The broker may be alive, because a report of a refused connection can be wrong.
            case 21 or 22: cluster.Refuse(node.Id); break;
            case 14: cluster.FireAlarms(calls: random.Next(4) == 0); break;
            default: break;
        }
    }

    /// <summary>The leader of a random partition tries to add a random broker to the ISR, or to remove the broker if it
    /// is already a member.</summary>
    private static void ChangeIsr(SmallCluster cluster, Random random)
    {
        var led = cluster.Nodes.Values.Where(n => n.IsUp)
            .SelectMany(n => n.Replicas.Where(r => r.Value.Leader == n.Id).Select(r => (n, r.Key, r.Value))).ToArray();
        if (led.Length == 0) return;
        var (node, id, known) = led[random.Next(led.Length)];
        // A restarted broker leads nothing until a controller tells it to.
        if (node.Led[id].Process != node.Process) return;
        if (cluster.StateOf(id.Topic, id.Partition) is not { } state || state.LeaderEpoch != known.LeaderEpoch
            || known.Version != state.Version) return;
        var other = new BrokerId(1 + random.Next(3));
        if (other == node.Id || !cluster.AssignmentOf(id.Topic).Partitions[id.Partition].Contains(other)) return;
        var isr = state.Isr;
        if (isr.Contains(other)) isr = isr.Remove(other);
        else if (cluster.Nodes[other].IsUp
            && cluster.Nodes[other].Replicas.GetValueOrDefault(id)?.LeaderEpoch == known.LeaderEpoch)
            isr = isr.Add(other);
        var elr = isr.Count >= 2 ? BrokerSet.Empty : state.Isr.Union(state.Elr).Except(isr);
        if (cluster.WriteIsr(id, isr, elr)) node.Replicas[id] = cluster.StateOf(id.Topic, id.Partition)!;
    }

    private static void Heal(SmallCluster cluster)
    {
        foreach (var node in cluster.Nodes.Values)
        {
            // A broker that has announced its stop now stops.
            if (cluster.Nodes.Values.Any(n => n.State.ShuttingDown.Contains(node.Id))) cluster.Kill(node.Id);
            if (!node.IsUp)
            {
                cluster.EndSession(node.Id);
                cluster.Start(node.Id, node.HasTailMark);
            }
            else if (node.State.Session == 0) cluster.Connect(node.Id);
            else if (!cluster.Store.Sessions.Contains(node.Session)) cluster.Expire(node.Id);
            cluster.EndOldSessions(node.Id);
        }
        for (var i = 0; i < 6; i++)
        {
            cluster.Run();
            foreach (var node in cluster.Nodes.Values) while (node.LateRequests.Count > 0) cluster.DeliverLate(node);
            cluster.FireAlarms(calls: i > 2);
        }
        cluster.Run();
    }
}
