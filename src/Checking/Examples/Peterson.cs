namespace Reference.Checking.Examples;

/// <summary>A model of Peterson's lock for two processes. A process says that it wants the lock, lets the other process
/// go first, and waits.</summary>
/// <param name="isPolite">If false, a process lets the other go first before it says that it wants the lock. Then both
/// can get the lock.</param>
/// <remarks>Source: G. L. Peterson, "Myths about the mutual exclusion problem" (1981).</remarks>
public sealed class Peterson(bool isPolite = true) : IModel<Peterson.State>
{
    /// <summary>How far a process has come.</summary>
    public enum At { Outside, Halfway, Waiting, Inside }

    /// <summary>Where both processes are, which of them want the lock, and whose turn it is.</summary>
    public readonly record struct State(At First, At Second, bool FirstWants, bool SecondWants, int Turn)
    {
        /// <summary>Where a process is.</summary>
        public At this[int who] => who == 0 ? First : Second;

        /// <summary>Whether process 0 or 1 wants the lock.</summary>
        public bool Wants(int who) => who == 0 ? FirstWants : SecondWants;

        /// <summary>Returns a copy with new values for one process.</summary>
        public State With(int who, At at, bool wants) =>
            who == 0 ? this with { First = at, FirstWants = wants } : this with { Second = at, SecondWants = wants };
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Kinds { get; } = ["first write", "second write", "enter", "leave"];

    /// <inheritdoc/>
    public IReadOnlyList<string> Goals { get; } = ["entered"];

    /// <inheritdoc/>
    public IEnumerable<State> Initial => [default];

    /// <inheritdoc/>
    public ulong Fingerprint(in State s)
    {
        var f = new Fingerprint(seed: 0);
        f.Add(((int)s.First << 6) | ((int)s.Second << 4) | (s.FirstWants ? 8 : 0) | (s.SecondWants ? 4 : 0) | s.Turn);
        return f.Value;
    }

    /// <inheritdoc/>
    public void Expand(in State s, Successors<State> to)
    {
        for (var me = 0; me < 2; me++)
        {
            var (wants, other) = (s.Wants(me), 1 - me);
            if (s[me] == At.Outside)
                to.Add(new(0, me), isPolite ? s.With(me, At.Halfway, true)
                    : s.With(me, At.Halfway, wants) with { Turn = other });
            if (s[me] == At.Halfway)
                to.Add(new(1, me), isPolite ? s.With(me, At.Waiting, true) with { Turn = other }
                    : s.With(me, At.Waiting, true));
            if (s[me] == At.Waiting && (!s.Wants(other) || s.Turn == me))
                to.Add(new(2, me), s.With(me, At.Inside, true), reached: 1);
            if (s[me] == At.Inside) to.Add(new(3, me), s.With(me, At.Outside, false));
        }
    }

    /// <inheritdoc/>
    public Broken? Judge(in State s) => s is { First: At.Inside, Second: At.Inside }
        ? new("LOCK-1", "at most one process is inside", $"{s}") : null;
}
