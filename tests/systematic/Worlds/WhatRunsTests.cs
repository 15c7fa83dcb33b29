using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using Mono.Cecil;
using Reference.Checking;
using Reference.Specifications.Catalog;
using Reference.Worlds.Catalog;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Worlds;

/// <summary>Tests that servers use no part of a core that all worlds leave out. A core is a class of the protocols
/// whose method <c>Take</c> returns a step.</summary>
public static class WhatRunsTests
{
    private const int MaxRunsPerWorld = 200, HostileRunsPerOther = 4;

    private static readonly string[] Protocols = ["Zab", "Coordination", "Replication"],
        Servers = ["Ensemble", "Broker", "Clients"], Checks = ["Worlds", "Specifications"];

    private static readonly string[] Exempt =
    [
        // Worlds reach these through other code of the protocols.
        "Replicas.Replica.LowWatermarkOf", "Replicas.Replica.WithoutIdle", "Replicas.Replica.DivergenceOf",
        "Controllers.Wrote..ctor", "Groups.ConsumerGroups.AssignorOf",

        // No rule returns these effects and no hostile world pins them, so this test can't see them.
        "Controllers.ProbeBrokers", "Controllers.ReportUnreached", "Membership.SendSync", "Membership.SendHeartbeat",
        "Transactions.GiveProducerId", "Groups.MatchRegex",

        // Only an explored world uses this, and none with random runs.
        "Replicas.Replica.KeepsReport",

        // Only simulate has the folders of a second ensemble.
        "Reconfig.ZabChanged.set_Foreign", "Reconfig.ZabChanged.set_HasUserData", "Reconfig.Reconfigurer.RivalsAmong",

        // No world uses these.
        "Coordination.ConnectRequested.set_Certified", "Controllers.MoveKeepingFactor..ctor",
    ];

    private static readonly Type[] Types = [.. Protocols.SelectMany(name => Load(name).GetTypes())];

    private static readonly MethodInfo[] Takes = [.. Types.SelectMany(type => type.GetMethods())
        .Where(method => method.Name == "Take" && Emitted.IsStep(method.ReturnType))];

    private static readonly ConcurrentDictionary<string, bool> Seen = [];
    private static readonly ConcurrentDictionary<Type, bool> SeenEffects = [];

    [Fact]
    public static void Each_input_setting_and_query_that_a_server_gives_a_core_is_given_by_a_world()
    {
        var cores = Takes.Select(take => take.DeclaringType!).ToList();
        var given = Takes.SelectMany(take => KindsOf(take.GetParameters()[1].ParameterType))
            .Concat(cores.SelectMany(core => core.GetConstructors()).SelectMany(made => made.GetParameters())
                .Select(parameter => parameter.ParameterType).Intersect(Types));
        var (ofCores, ofGiven) = (cores.Select(t => t.FullName).ToHashSet(), given.Select(t => t.FullName).ToHashSet());

        Assert.Contains("Replicas.ProduceReceived.set_FollowsRefusal", UsedBy(Servers));
        AssertNone(UsedBy(Servers).Except(UsedBy(Checks)).Except(Exempt));

        List<string> UsedBy(string[] projects) =>
        [
            .. from member in projects.SelectMany(MembersUsedBy)
               where member.Name is ".ctor" or ['s', 'e', 't', '_', ..] ? ofGiven.Contains(member.Type)
                   : ofCores.Contains(member.Type) && member.Name is not ['g', 'e', 't', '_', ..]
               select $"{Short(member.Type)}.{member.Name}",
        ];
    }

    [Fact, Trait("Tier", "Full")]
    public static void Random_runs_apply_each_rule_and_cause_each_effect()
    {
        WorldEntry[] worlds =
        [
            .. SpecifiedWorlds.All, .. WorldCatalog.All, ZooWorlds.RestoredDisk(),
            CompactionWorlds.Entry("compaction-delete"),
        ];
        var due = worlds.SelectMany(world => world.Cores).Intersect(Types).ToDictionary(core => core, PartsOf);
        var rules = due.Keys.Aggregate(Rules.Correct, (all, core) => all.With(Observed(core)));

        // Hostile worlds run more often, because they reach most parts sooner.
        var runs = from seed in Enumerable.Range(1, MaxRunsPerWorld)
                   from world in seed % HostileRunsPerOther == 0 ? worlds : [.. SpecifiedWorlds.All]
                   where world.Cores.SelectMany(Missing).Any()
                   select PinnedRun.Of(world.Unguarded(new(rules, [])), seed);
        foreach (var step in runs.SelectMany(run => run.Events).SelectMany(each => each.Steps))
            foreach (var effect in step.Effects) See(effect);

        AssertNone(due.Keys.SelectMany(Missing));

        IEnumerable<string> Missing(Type core) => due.GetValueOrDefault(core, []).Where(p => !Seen.ContainsKey(p));
    }

    private static void AssertNone(IEnumerable<string> parts) =>
        Assert.True(!parts.Any(), $"Servers use these, but no world does:\n{string.Join('\n', parts.Distinct())}");

    private static string[] PartsOf(Type core) =>
    [
        .. Takes.Where(take => take.DeclaringType == core)
            .SelectMany(take => KindsOf(take.ReturnType.GenericTypeArguments[1])).Select(kind => Short(kind.FullName!))
            .Concat(RuleRecorder.RuleMethods(core).Select(rule => NameOf(rule.Method))).Except(Exempt),
    ];

    /// <summary>Returns a subclass that notes each rule and its effects. Hostile worlds also show the other effects.
    /// </summary>
    private static Type Observed(Type core)
    {
        var type = Emitted.Class(core, "Observed" + core.Name);
        foreach (var (method, _) in RuleRecorder.RuleMethods(core))
        {
            var il = Emitted.Override(type, method);
            il.Emit(OpCodes.Ldstr, NameOf(method));
            il.Emit(OpCodes.Call, typeof(Notes).GetMethod(nameof(Notes.Rule))!);
            Emitted.CallBase(il, method);
            if (Emitted.IsStep(method.ReturnType))
                il.Emit(OpCodes.Call, typeof(Notes).GetMethod(nameof(Notes.Effects))!
                    .MakeGenericMethod(method.ReturnType.GenericTypeArguments));
            il.Emit(OpCodes.Ret);
        }
        return type.CreateType();
    }

    private static List<(string Type, string Name)> MembersUsedBy(string project)
    {
        using var module = ModuleDefinition.ReadModule(Load(project).Location);
        return [.. module.GetMemberReferences().Select(member => (member.DeclaringType.FullName, member.Name))];
    }

    private static void See(object effect)
    {
        if (SeenEffects.TryAdd(effect.GetType(), true)) Seen[Short(effect.GetType().FullName!)] = true;
    }

    private static Assembly Load(string project) => Assembly.Load($"Reference.{project}");

    private static IEnumerable<Type> KindsOf(Type type) => Types.Where(t => !t.IsAbstract && t.IsAssignableTo(type));

    private static string NameOf(MethodInfo rule) => $"{Short(rule.DeclaringType!.FullName!)}.{rule.Name}";

    private static string Short(string type) => string.Join('.', type.Split('.')[^2..]);

    public static class Notes
    {
        public static void Rule(string name) => Seen.TryAdd(name, true);

        public static Step<TState, TEffect> Effects<TState, TEffect>(Step<TState, TEffect> step) where TEffect : notnull
        {
            foreach (var effect in step.Effects) See(effect);
            return step;
        }
    }
}
