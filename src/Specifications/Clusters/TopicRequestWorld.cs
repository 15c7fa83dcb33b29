using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Tests the validation of new topics, partitions and settings with random, often invalid requests.
/// <see cref="TopicAdmission"/> and <see cref="TopicSettingRules"/> specify the expected results.</summary>
public sealed partial class TopicRequestWorld : RandomWorld<TopicRequestWorld>, IWorld<TopicRequestWorld>
{
    private const string Admitted = "partitions are admitted", Altered = "settings change",
        TooLarge = "an assignment is too large for a znode";

    private static readonly Requirement Admission = new("CTRL-TOPIC",
        "the controller accepts each valid request for partitions, and gives the right error for an invalid one");
    private static readonly Requirement Placement = new("CTRL-SPREAD-1",
        "new replicas go to the brokers that the client has chosen, or else to all live brokers in turn");
    private static readonly Requirement Explanations = new("CTRL-TOPIC",
        "an error message names the allowed values, or the limit and how much of it the request has already used");

    private static readonly ImmutableArray<RandomEvent<TopicRequestWorld>> Events =
    [
        new("create a topic", w => w.Create()),
        new("add partitions", w => w.Grow()),
        new("check a setting", w => w.CheckSetting()),
        new("change settings", w => w.ChangeSettings()),
        new("!compare znodes", w => w.CompareZnodes()),
        new("!create a huge topic", w => w.CreateHugeTopic(), w => w._canTryHugeTopic),
    ];

    private ControllerSettings _settings = null!;

    /// <inheritdoc/>
    public static IReadOnlyList<string> Kinds { get; } = Events.Kinds();

    /// <inheritdoc/>
    public static IReadOnlyList<string> Goals { get; } = [Admitted, Altered, TooLarge];

    private RandomTopics Random => new(Dice, oddValueRarity: 4);

    /// <inheritdoc/>
    protected override void Start()
    {
        CheckDefaults();
        _canTryHugeTopic = Dice.OneIn(3);
        _settings = RandomSettings.Of(new(1), Dice) with
        {
            MaxPartitions = Dice.AnyOf(3, 5, 9),
            MaxReplicasPerBroker = int.MaxValue,
        };
        Note(() => $"{_settings}");
    }

    /// <inheritdoc/>
    protected override void AddMoves(List<Move> moves) => Events.AddMoves(this, moves);

    /// <inheritdoc/>
    protected override void Take(Move move) => Events.Take(this, move);

    private void Create()
    {
        var topic = Random.Topic(Random.Name());
        var (other, live, earlier) = (Random.Name(), LiveBrokers(), EarlierPartitions());
        Note(() => $"the topic {other} exists; create {topic} on {new TopicAssignment([.. topic.Assignment.Values])}");
        var admission = new TopicAdmission(_settings, live) { Names = [other], Admitted = earlier };
        var error = admission.Create(topic, out var assignment);
        if (IsAdmitted(topic.Name, error, TopicRules.Refuse(topic, [other], live, _settings, earlier)))
            Report(Placement.Same($"{assignment}", $"{TopicRules.AssignmentOf(topic, live, _settings)}"));
    }

    private void Grow()
    {
        var (size, live, earlier) = (Dice.AnyOf(0, 1, 2, 2, 3, 3), LiveBrokers(), EarlierPartitions());
        var old = new TopicAssignment(Random.Several(Dice.Below(5), () => Random.Replicas(size)));
        var growth = Random.Growth("t", old);
        Note(() => $"the topic has the partitions {old}; extend {growth} on {new TopicAssignment(growth.Assignment)}");
        var error = new TopicAdmission(_settings, live) { Admitted = earlier }.Grow(growth, old, out var grown);
        var topic = new TopicView(old, Version: 0, TopicOverrides.None, Deleting: false);
        var refusal = TopicRules.Refuse(growth, topic, live, _settings, earlier);
        var errorIfAlone = new TopicAdmission(_settings, live).Grow(growth, old, out _);
        if (error != errorIfAlone) CheckMentions(refusal?.Message, $"{_settings.MaxPartitions}", $"{earlier}");
        if (IsAdmitted(growth.Name, error, refusal))
            Report(Placement.Same($"{grown}", $"{TopicRules.AssignmentOf(growth, old, live)}"));
    }

    private bool IsAdmitted(string topic, ErrorCode specified, TopicResult? refusal)
    {
        Report(Admission.Same((topic, specified), (refusal?.Topic ?? topic, refusal?.Error ?? ErrorCode.None)));
        Reach(Admitted, refusal is null);
        return refusal is null && Broken is null;
    }

    private void CheckMentions(string? message, params string[] facts) => Report(Explanations.Check(
        message is not null && facts.All(message.Contains), () => $"'{message}' must name {string.Join(", ", facts)}"));

    private ImmutableArray<BrokerId> LiveBrokers()
    {
        var live = RandomTopics.Brokers.RemoveAll(_ => Dice.OneIn(5));
        Note(() => $"the live brokers are [{string.Join(',', live)}]");
        return live;
    }

    private int EarlierPartitions()
    {
        var count = Dice.OneIn(2) ? 0 : Dice.Below(_settings.MaxPartitions + 1);
        Note(() => $"the request has already created {count} partitions for other topics");
        return count;
    }
}
