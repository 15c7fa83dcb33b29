using Reference.Hosting;
using Reference.Replication.Groups;
using static Reference.Broker.Settings.ObeyedKeys;
using static Reference.Kernel.SettingForm;

namespace Reference.Broker.Settings;

/// <summary>The settings <c>group.consumer.*</c>, for the groups of the consumer protocol.</summary>
/// <param name="Least">The lowest timeouts that a group's own settings may have.</param>
/// <param name="Most">Likewise the highest.</param>
internal sealed record ConsumerSettings(ConsumerProtocolSettings Protocol, GroupTimeouts Least, GroupTimeouts Most)
{
    public static readonly ConsumerSettings Defaults = new(new(), new(45_000, 5_000), new(60_000, 15_000));

    private const string Prefix = "group.consumer.", Classes = "org.apache.kafka.coordinator.group.assignor.";

    private static readonly string[] Policies = ["disabled", "upgrade", "downgrade", "bidirectional"];

    public static BrokerKey[] Keys() =>
    [
        .. Timeouts("", c => c.Protocol.Timeouts, (c, t) => c with { Protocol = c.Protocol with { Timeouts = t } },
            "After how long a silent member of the consumer protocol is removed.",
            "How often such a member sends a heartbeat."),
        .. Timeouts("min.", c => c.Least, (c, t) => c with { Least = t },
            "The lowest `consumer.session.timeout.ms` of a group.",
            "The lowest `consumer.heartbeat.interval.ms` of a group."),
        .. Timeouts("max.", c => c.Most, (c, t) => c with { Most = t },
            "The highest `consumer.session.timeout.ms` of a group.",
            "The highest `consumer.heartbeat.interval.ms` of a group."),
        Number($"{Prefix}max.size", Int(1), s => s.Consumers.Protocol.MaxSize,
            (s, n) => With(s, s.Consumers.Protocol with { MaxSize = (int)n }),
                "The most members of a group of the consumer protocol."),
        Number($"{Prefix}regex.refresh.interval.ms", Int(10_000), s => s.Consumers.Protocol.RegexRefreshMs,
            (s, n) => With(s, s.Consumers.Protocol with { RegexRefreshMs = (int)n }),
            "How long a change of ACLs may take to reach a subscription by regular expression."),
        new(Setting.Obeyed($"{Prefix}assignors", null,
            "The assignors that members can ask for. The first is the default.")
            with { Form = ListOf("a list of uniform and range", name => AssignorNamed(name) is not null) },
            s => string.Join(',', s.Consumers.Protocol.Assignors),
            (s, v) => v.Split(',').Select(AssignorNamed).OfType<string>().Distinct().ToImmutableArray() is [_, ..] names
                ? With(s, s.Consumers.Protocol with { Assignors = names })
                : s),
        new(Setting.Obeyed($"{Prefix}migration.policy", null,
            "In which directions a group with members changes its protocol.")
            with { Form = new($"one of {string.Join(", ", Policies)}", PolicyNamed) },
            s => Policies[(s.Consumers.Protocol.Upgrades ? 1 : 0) + (s.Consumers.Protocol.Downgrades ? 2 : 0)],
            (s, v) => With(s, s.Consumers.Protocol with
            {
                Upgrades = v is "upgrade" or "bidirectional",
                Downgrades = v is "downgrade" or "bidirectional",
            })),
    ];

    private static BrokerSettings With(BrokerSettings s, ConsumerProtocolSettings protocol) =>
        s with { Consumers = s.Consumers with { Protocol = protocol } };

    private static BrokerKey[] Timeouts(string bound, Func<ConsumerSettings, GroupTimeouts> of,
        Func<ConsumerSettings, GroupTimeouts, ConsumerSettings> with, string session, string heartbeat) =>
    [
        Number($"{Prefix}{bound}session.timeout.ms", Int(1), s => of(s.Consumers).SessionMs,
            (s, n) => s with { Consumers = with(s.Consumers, of(s.Consumers) with { SessionMs = (int)n }) }, session),
        Number($"{Prefix}{bound}heartbeat.interval.ms", Int(1), s => of(s.Consumers).HeartbeatIntervalMs,
            (s, n) => s with { Consumers = with(s.Consumers, of(s.Consumers) with { HeartbeatIntervalMs = (int)n }) },
                heartbeat),
    ];

    private static string? PolicyNamed(string name) =>
        Array.Find(Policies, policy => policy.Equals(name, StringComparison.OrdinalIgnoreCase));

    private static string? AssignorNamed(string name) => name.Trim() switch
    {
        ServerAssignors.Uniform or $"{Classes}UniformAssignor" => ServerAssignors.Uniform,
        ServerAssignors.Range or $"{Classes}RangeAssignor" => ServerAssignors.Range,
        _ => null,
    };
}
