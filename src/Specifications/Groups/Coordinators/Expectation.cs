using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>Collects the responses and log operations with which a correct group coordinator reacts to one
/// input.</summary>
internal sealed class Expectation(long nowMs, long lastAppend)
{
    private const int NoGeneration = -1;

    public long NowMs => nowMs;

    public long LastAppend { get; private set; } = lastAppend;

    public List<GroupEffect> Effects { get; } = [];

    /// <summary>The coverage goals that the coordinator's model reached while it processed one input.
    /// <c>CoordinatorGoals</c> lists all goals.</summary>
    public List<string> Goals { get; } = [];

    public void Respond(GroupRequest request, GroupAnswer response) => Effects.Add(new Answer(request.Token, response));

    /// <summary>Records that the coordinator must respond to the given request with an error code and no
    /// data.</summary>
    public void Respond(GroupRequest request, GroupError error) => Respond(request, request switch
    {
        JoinRequested join => new JoinAnswer(error, NoGeneration, null, null, join.Member, []),
        SyncRequested => new SyncAnswer(error, default),
        LeaveRequested leave => new LeaveAnswer(error, [.. Enumerable.Repeat(error, leave.Members.Length)]),
        OffsetsRequested => new OffsetsAnswer(error, []),
        DescribeRequested => new DescribeAnswer(error, null),
        _ => new GroupAnswer(error),
    });

    /// <summary>Records that the coordinator is expected to append the given records to its log. Returns the expected
    /// effect.</summary>
    public Append Append(IEnumerable<GroupRecord> records)
    {
        var append = new Append(++LastAppend, [.. records]);
        Effects.Add(append);
        return append;
    }
}
