using Reference.Deterministic.Scheduling;

namespace Reference.Deterministic.Runs;

/// <summary>Lets a fault wait until some server takes a certain input, so that it hits in the middle of a
/// protocol.</summary>
internal sealed class Cues
{
    private const long MaxWaitUs = 2_000_000;

    private readonly List<(string Cue, TaskCompletionSource<int> Taker)> _waiting = [];

    /// <summary>Returns the machine that takes the fault's cue, or the fault's own if none does in time.</summary>
    public async Task<int> AwaitAsync(Fault fault)
    {
        if (fault.Cue is null) return fault.Machine;
        var entry =
            (fault.Cue, Taker: new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously));
        _waiting.Add(entry);
        Process.Running.After(MaxWaitUs, () => entry.Taker.TrySetResult(fault.Machine));
        var machine = await entry.Taker.Task;
        _waiting.Remove(entry);
        return machine;
    }

    public void Took(int machine, string input)
    {
        foreach (var (cue, taker) in _waiting)
            if (cue == input && taker.TrySetResult(machine)) return;
    }
}
