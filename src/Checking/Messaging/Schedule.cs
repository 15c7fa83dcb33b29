namespace Reference.Checking.Messaging;

/// <summary>Finds a real time for each step of a run. Step 0 is the start, and times are ticks of
/// <see cref="TimeSpan"/>.</summary>
/// <remarks>The timers that outlast the run do so by as much as possible, which shows by how much a timeout is wrong.
/// Apart from that, everything happens as early as it can.</remarks>
internal sealed class Schedule
{
    /// <summary>Each bound says that a moment follows another by at least some time, which may be negative. The steps
    /// are the first moments, and the pending events come after them.</summary>
    private readonly List<(int Earlier, int Later, long Least)> _bounds = [];
    private readonly Dictionary<Pending, (int Moment, int Cause)> _events = [];
    private readonly long[] _times;

    /// <param name="steps">For each step, the event that happened, if any, and the events that were left.</param>
    /// <param name="drift">The drift of the clocks.</param>
    public Schedule(IReadOnlyList<(Pending? Happened, IReadOnlyList<Pending> Left)> steps, double drift)
    {
        for (var step = 0; step < steps.Count; step++)
        {
            if (step > 0)
            {
                Require(step - 1, step, Interval.Any);
                foreach (var waiting in steps[step - 1].Left)
                    Require(step, _events[waiting].Moment, waiting == steps[step].Happened ? new(0, 0) : Interval.Any);
            }
            foreach (var caused in steps[step].Left.Where(pending => !_events.ContainsKey(pending)))
            {
                var moment = steps.Count + _events.Count;
                _events[caused] = (moment, step);
                Require(step, moment, caused.Due);
                foreach (var older in steps[step].Left.TakeWhile(pending => pending != caused))
                    if (caused.GapAfter(older, _events[older].Cause == step, drift) is { } gap)
                        Require(_events[older].Moment, moment, gap);
            }
        }
        var (last, moments) = (steps.Count - 1, steps.Count + _events.Count);
        // With every bound reversed, the earliest times are the latest ones, negated.
        var reversed = Earliest([.. _bounds.Select(b => (b.Later, b.Earlier, b.Least))], moments, origin: last);
        foreach (var timer in steps[last].Left.Where(pending => pending.Kind == NetworkMove.Timer))
            _bounds.Add((last, _events[timer].Moment, -reversed[_events[timer].Moment]));
        _times = Earliest(_bounds, moments, origin: 0);
    }

    public long TimeOf(int step) => _times[step];

    /// <summary>Returns the time of the step that caused an event.</summary>
    public long StartOf(Pending pending) => _times[_events[pending].Cause];

    public long TimeOf(Pending pending) => _times[_events[pending].Moment];

    private void Require(int earlier, int later, Interval gap)
    {
        _bounds.Add((earlier, later, gap.Min));
        if (gap.Max != Interval.Forever) _bounds.Add((later, earlier, -gap.Max));
    }

    /// <summary>Returns how soon after the origin each moment can be. This is Bellman and Ford's algorithm, which needs
    /// at most one round for each moment.</summary>
    private static long[] Earliest(List<(int Earlier, int Later, long Least)> bounds, int moments, int origin)
    {
        var times = new long[moments];
        Array.Fill(times, long.MinValue);
        times[origin] = 0;
        for (var round = 0; round <= moments; round++)
        {
            var isSettled = true;
            foreach (var (earlier, later, least) in bounds)
                if (times[earlier] != long.MinValue && times[later] < times[earlier] + least)
                    (times[later], isSettled) = (times[earlier] + least, false);
            if (isSettled) return times;
        }
        throw new InvalidOperationException("the simulation allowed a run that no timing explains");
    }
}
