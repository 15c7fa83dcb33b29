namespace Reference.Coyote.Runs;

/// <summary>Decides when time may pass although tasks can still run: for a short <i>stall</i>, so that timers race with
/// work, and when tasks <i>spin</i>, which would otherwise stop the clock for ever.</summary>
internal sealed class Pace(TimeSpan longestStall, bool spins)
{
    /// <summary>Efforts, roughly in proportion to what they cost the test.</summary>
    public const int OfStep = 1, OfOperation = 10, OfLongLoop = 50;

    /// <summary>Long work must not pass for a spin, or it would miss any timeout. But once a test is known to spin,
    /// that much patience in each run would only make it slow.</summary>
    private const int FirstPatience = 25_000, LaterPatience = 200;

    private const int ReadsOfSpin = 8;

    private static readonly TimeSpan FirstStride = TimeSpan.FromMilliseconds(1), LongestStride = TimeSpan.FromDays(1);

    private TimeSpan _busySince, _stride = FirstStride;
    private long _effort, _reads;

    public bool Spins { get; private set; } = spins;

    public bool IsOutOfPatience => _effort >= (Spins ? LaterPatience : FirstPatience);

    /// <summary>How far to move for tasks that spin on the clock itself, and so have set no timer.</summary>
    public TimeSpan? Stride => IsOutOfPatience && _reads >= ReadsOfSpin ? _stride : null;

    public void Spend(int effort) => _effort += effort;

    public void Read() => (_reads, _effort) = (_reads + 1, _effort + OfStep);

    /// <summary>A new timer races with the work under way. An older one may only overtake a timer that was due just
    /// before it, so delays of clearly different lengths keep their order.</summary>
    public bool MayStallUntil(TimeSpan due, bool isNew) =>
        isNew ? due - _busySince <= longestStall : due - _busySince < longestStall / 10;

    public void Rested(TimeSpan now) => (_busySince, _stride, _effort, _reads) = (now, FirstStride, 0, 0);

    public void Spun(TimeSpan now) =>
        (Spins, _busySince, _stride, _effort, _reads) = (true, now, _stride * (_stride < LongestStride ? 2 : 1), 0, 0);
}
