using Reference.Checking.Observed;

namespace Reference.Chaos;

/// <summary>Lets clients on several threads add to one immutable history of what they have observed.</summary>
internal sealed class Shared<T>(T history, Findings findings) where T : class
{
    private readonly object _gate = new();
    private T _history = history;

    public delegate T Observation(T history, out Violation? violation);

    public T Value => Volatile.Read(ref _history);

    public void Change(Func<T, T> change)
    {
        lock (_gate) _history = change(_history);
    }

    /// <summary>Adds an observation, and reports it if it contradicts earlier ones.</summary>
    public void Judge(Observation observation)
    {
        Violation? violation;
        lock (_gate) _history = observation(_history, out violation);
        findings.Add(violation);
    }
}
