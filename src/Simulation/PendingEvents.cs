namespace Reference.Simulation;

/// <summary>Delivers events, such as network data and timeouts, to simulated processes. The testing tool Coyote chooses
/// the order of delivery.</summary>
/// <remarks>The code that waited for an event usually runs at once, until it waits again. Once in a while, it runs as a
/// separate Coyote operation, whose steps mix with all other steps. Such operations find bugs in the threads of one
/// process, but they make a run ten times as slow.</remarks>
internal sealed class Debts(SimWorld world, int asideOneIn)
{
    private readonly List<(Life Life, Action Pay)> _owed = [];

    /// <summary>Queues an event for later delivery to a simulated process. The event is dropped if the process dies
    /// first.</summary>
    public void Owe(Life life, Action pay)
    {
        world.Stirred();
        _owed.Add((life, pay));
    }

    /// <summary>Drops all events that a dead process hasn't received yet.</summary>
    public void Forget(Life life) => _owed.RemoveAll(d => d.Life == life);

    /// <summary>Delivers one pending event to a simulated process. Returns false if no event is pending.</summary>
    public bool PayOne()
    {
        if (_owed.Count == 0) return false;
        var at = world.Below(_owed.Count);
        var pay = _owed[at].Pay;
        _owed.RemoveAt(at);
        if (world.Chance(asideOneIn)) _ = Task.Run(pay);
        else pay();
        return true;
    }
}
