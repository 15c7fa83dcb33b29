using System.Collections.Immutable;

namespace Reference.Coyote.Runs;

/// <summary>Decides when tasks <i>spin</i>, which would otherwise stop the clock for ever.</summary>
internal sealed class Pace(ImmutableSortedSet<TimeSpan> spins, int patience)
{
    /// <summary>Efforts, roughly in proportion to what they cost the test.</summary>
    public const int OfStep = 1, OfOperation = 10, OfLongLoop = 50;

    /// <summary>Long work must not pass for a spin, or it would miss any timeout. But once a test is known to spin for
    /// a timer, that much patience with it in each run would only make the test slow.</summary>
    private const int FirstPatience = 25_000, LaterPatience = 200;

    private const int ReadsOfSpin = 8, ReadsPerStep = 64;

    private static readonly TimeSpan FirstStride = TimeSpan.FromMilliseconds(1), LongestStride = TimeSpan.FromDays(1);

    private TimeSpan _stride = FirstStride;
    private long _effort, _reads;
    private int _fairFor;

    /// <inheritdoc cref="Plan.Spins"/>
    public ImmutableSortedSet<TimeSpan> Spins { get; private set; } = spins;

    /// <summary>How far to move for tasks that spin on the clock itself, and so have set no timer.</summary>
    public TimeSpan? Stride => _reads >= ReadsOfSpin && IsOutOfPatience(TimeSpan.Zero) ? _stride : null;

    /// <summary>Each further length gets less patience, or a few would use up the run's steps.</summary>
    public bool IsOutOfPatience(TimeSpan length) =>
        _effort >= LaterPatience
        && (_effort >= patience * FirstPatience / (Spins.Count + 1) || Spins.Contains(length));

    /// <summary>Whether a task that had to wait much longer for its turn could miss a timeout. A long loop
    /// counts only for a while, because the start of a host has some.</summary>
    public bool NeedsFairness => _fairFor > 0 || !Spins.IsEmpty || _effort > FirstPatience / 2;

    public long Reads => _reads;

    public void Spend(int effort) =>
        (_effort, _fairFor) = (_effort + effort, effort == OfLongLoop ? LaterPatience : Math.Max(0, _fairFor - effort));

    public void Read()
    {
        if (++_reads % ReadsPerStep == 0 || Spins.Contains(TimeSpan.Zero)) Spend(OfStep);
    }

    public void Rested() => (_stride, _effort, _reads) = (FirstStride, 0, 0);

    public void Spun(TimeSpan length)
    {
        (Spins, _effort, _reads) = (Spins.Add(length), 0, 0);
        if (length == TimeSpan.Zero && _stride < LongestStride) _stride *= 2;
    }
}
