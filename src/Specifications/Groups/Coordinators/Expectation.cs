using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>Lists what the test expects a group coordinator to do after one input, such as sending responses and
/// writing to its log.</summary>
internal sealed class Expectation(long nowMs, long lastAppend)
{
    private const int NoGeneration = -1;

    public long NowMs => nowMs;

    public long LastAppend { get; private set; } = lastAppend;

    public List<GroupEffect> Effects { get; } = [];

    /// <summary>The names of the noteworthy situations that this input caused, such as a retried write. The tests use
    /// these names to check that the random runs cover every situation in <c>CoordinatorGoals</c>.</summary>
    public List<string> Goals { get; } = [];

    public void Respond(GroupRequest request, GroupAnswer response) => Effects.Add(new Answer(request.Token, response));

    /// <summary>Makes the test expect the coordinator to answer the given request with an error code and no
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

    /// <summary>Makes the test expect the coordinator to append the given records to its log. Returns the expected
    /// write.</summary>
    public Append Append(IEnumerable<GroupRecord> records)
    {
        var append = new Append(++LastAppend, [.. records]);
        Effects.Add(append);
        return append;
    }
}
