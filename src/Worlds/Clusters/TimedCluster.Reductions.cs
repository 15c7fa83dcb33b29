using Reference.Checking;
using Reference.Replication.Controllers;

namespace Reference.Worlds.Clusters;

/// <summary>State space reduction: a due event that decides nothing is applied at once, so only the other events are
/// explored in all orders. See spec/exploration.md.</summary>
internal sealed partial record TimedCluster
{
    /// <summary>Buggy code may never become idle. The search then finds the livelock step by step.</summary>
    private const int MaxEvents = 200;

    private TimedCluster AfterRoutineEvents()
    {
        var (world, due) = (this, new List<Move>());
        for (var events = 0; events < MaxEvents && world._breach is null; events++)
        {
            due.Clear();
            world.AddDueMoves(due);
            if (due.Select(world.AfterIfRoutine).FirstOrDefault(next => next is not null) is not { } next) break;
            world = next;
        }
        return world;
    }

    private TimedCluster? AfterIfRoutine(Move move)
    {
        var (i, requests) = (move.Owner, _brokers[move.Owner].ControllerRequests);
        if (move.Kind == ServeController && requests is [Watch] or [Watch, not (Read or List), ..]) return null;
        if (move.Kind == Order && HasRival(i, move.Other)) return null;

        var next = this with { };
        next.Do(move);
        var deletesNotes = move.Kind == ServeController && requests[0] is Write && !IsDecision(requests[0]);
        var asksAnew = move.Kind == Fetch && LinkOf(i, AskedBy(i)) == Link.Open
            && next._replicas[i].Value.Request != _replicas[i].Value.Request;
        if ((next._store != _store && !deletesNotes) || asksAnew || next._awaited != _awaited) return null;
        for (var b = 0; b < TimedClusterSetup.Size; b++)
            if (NewsOf(next.ReplicaOf(b)) != NewsOf(ReplicaOf(b)) || next.DecisionsOf(b) > DecisionsOf(b)) return null;
        return next;
    }

    /// <summary>Returns whether another controller's request to the same broker could arrive first.</summary>
    private bool HasRival(int from, int to)
    {
        for (var i = 0; i < TimedClusterSetup.Size; i++)
            if (i != from && LinkOf(i, to) == Link.Open && IsRunning(i) && _controllers[i].Value.State.IsController)
                return true;
        return false;
    }

    /// <summary>The number of a broker's writes that the ensemble has yet to serve.</summary>
    private int DecisionsOf(int i) =>
        _brokers[i].ControllerRequests.Count(IsDecision) + _brokers[i].ReplicaRequests.Length;

    private static bool IsDecision(Effect request) =>
        request is Write { Operations: [.., { Key.Kind: not MetadataKind.IsrChange }] };
}
