namespace Reference.Simulation;

/// <summary>Delivers events, such as network data and timeouts, to simulated processes. The testing tool Coyote chooses
/// the order of delivery.</summary>
/// <remarks>The code that awaits an event either runs at once on the caller's thread, or runs in its own task. Coyote
/// interleaves such tasks, which reveals races within a process but makes a run ten times as slow.</remarks>
internal sealed class PendingEvents(SimWorld world, int ownTaskOneIn)
{
    private readonly List<(SimProcess Process, Action Deliver)> _pending = [];

    /// <summary>Queues an event for later delivery to a simulated process. The event is dropped if the process dies
    /// first.</summary>
    public void Post(SimProcess process, Action deliver)
    {
        world.CountActivity();
        _pending.Add((process, deliver));
    }

    /// <summary>Drops all events that a dead process hasn't received yet.</summary>
    public void Forget(SimProcess process) => _pending.RemoveAll(e => e.Process == process);

    /// <summary>Delivers one pending event to a simulated process. Returns false if no event is pending.</summary>
    public bool DeliverOne()
    {
        if (_pending.Count == 0) return false;
        var at = world.Below(_pending.Count);
        var deliver = _pending[at].Deliver;
        _pending.RemoveAt(at);
        if (world.Chance(ownTaskOneIn)) _ = Task.Run(deliver);
        else deliver();
        return true;
    }
}
