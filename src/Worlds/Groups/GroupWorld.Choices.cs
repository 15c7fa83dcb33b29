using Reference.Checking;
using Reference.Replication.Groups;
using static Reference.Worlds.Groups.GroupText;

namespace Reference.Worlds.Groups;

public sealed partial record GroupWorld
{
    /// <summary>The event that restarts a crashed group member. A user can choose this event, but automatic searches
    /// never do.</summary>
    private const int Restart = FailOver + 1;

    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var moves = new List<Move>();
        WithLimitsRaisedBy(1).AddMoves(moves);
        for (var m = 0; m < _members.Length; m++)
            if (!_members[m].IsUp) moves.Add(new(Restart, m));
        return moves.OrderBy(move => move.Kind switch { Store or Load => 0, Poll or Read => 1, _ => 2 });
    }

    /// <inheritdoc/>
    public GroupWorld? Play(Move move)
    {
        if (!Offer().Contains(move)) return null;
        var world = this with { Broken = null, _verdict = null, Trail = [] };
        return move.Kind == Restart ? world.End(world.Begin().Restart(move.Owner).CheckState())
            : world.WithLimitsRaisedBy(1).After(move)?.WithLimitsRaisedBy(-1);
    }

    /// <inheritdoc/>
    public Choice Describe(Move move)
    {
        var node = move.Owner + 1;
        return move.Kind switch
        {
            Poll => Act($"Member {node} polls, and asks to join the group", isRoutine: true),
            Heartbeat => Act($"Member {node} sends a heartbeat", isRoutine: true),
            Read => Act($"Member {node} asks for the committed offsets", isRoutine: _seen.Committed.IsEmpty),
            Commit => Act($"Member {node} commits offset {NextOffset(move)} of partition {move.Detail}"),
            Store => Act($"The coordinator stores {Contents(Writes[0])} in its log",
                isRoutine: Writes[0].Records is [GenerationRecord]),
            Load => Act("The new coordinator finishes reading its log"),
            RebalanceTimeout =>
                new(AwaitsOnlyDeadMembers() ? ChoiceKind.Act : ChoiceKind.OtherFault, node, "The rebalance times out"),
            Evict => DescribeExpiry(move.Other, move.Detail),
            PollTimeout => new(ChoiceKind.OtherFault, node, $"Member {node} takes too long between two polls"),
            Crash => new(ChoiceKind.Stop, node, $"Member {node} stops running"),
            Restart => new(ChoiceKind.Restart, node, $"Member {node} starts again"),
            _ => DescribeFailover(lost: Writes.Length - move.Detail),
        };

        Choice Act(string text, bool isRoutine = false) => new(ChoiceKind.Act, node, text) { IsRoutine = isRoutine };
    }

    private long NextOffset(Move commit) => _members[commit.Owner].Positions[new("t", commit.Detail)] + 1;

    private Choice DescribeExpiry(int m, int incarnation)
    {
        var kind = HolderOf(_members[m].Id(incarnation)) < 0 ? ChoiceKind.Act : ChoiceKind.OtherFault;
        var session = incarnation == _members[m].IdCount ? "session" : $"old session {incarnation}";
        return new(kind, Column, $"The {session} of {MemberName(m)} expires");
    }

    private Choice DescribeFailover(int lost) => lost == 0
        ? new(ChoiceKind.Stop, Column, "The coordinator stops, and moves to another broker")
        : new(ChoiceKind.CutPower, Column,
            $"The coordinator loses power and {Words.Count(lost, "unfinished write")}, and moves to another broker");

    /// <summary>Returns a copy of the simulation that allows <c>extra</c> more offset commits, and <c>extra</c> more
    /// faults of each kind. A negative <c>extra</c> lowers these limits, but not below 0.</summary>
    private GroupWorld WithLimitsRaisedBy(int extra) => this with
    {
        _commits = Math.Max(0, _commits + extra),
        _crashes = Math.Max(0, _crashes + extra),
        _failovers = Math.Max(0, _failovers + extra),
        _stalls = Math.Max(0, _stalls + extra),
    };
}
