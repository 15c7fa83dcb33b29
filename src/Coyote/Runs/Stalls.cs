namespace Reference.Coyote.Runs;

/// <summary>Decides when a timer may expire although tasks are ready, as on a busy machine.</summary>
/// <param name="longest">The user's limit, which then is the only one.</param>
/// <param name="isSlow">Whether <see cref="Purpose.Delay"/>s may outlast the default limit.</param>
internal sealed class Stalls(TimeSpan? longest, bool isSlow)
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100), OfWokenTask = TimeSpan.FromSeconds(1);

    /// <summary>Tests use a delay of this length as a timeout that must not expire, or as work that never ends.
    /// </summary>
    private static readonly TimeSpan Generous = TimeSpan.FromSeconds(5);

    private readonly List<VirtualTimer> _expired = [];

    public TimeSpan BusySince { get; set; }

    /// <summary>Whether the test needs more of the clock than delays, and so is likely to rely on their lengths.
    /// </summary>
    public bool IsTimed { get; set; }

    /// <summary>Returns how long the tasks have been busy, as far as that limits a stall.</summary>
    public TimeSpan BusyFor(TimeSpan now) => new(Math.Min((now - BusySince).Ticks, (longest ?? Short).Ticks + 1));

    public void Expired(VirtualTimer timer)
    {
        IsTimed |= timer.Purpose == Purpose.Timeout;
        _expired.RemoveAll(earlier => !earlier.IsCallingBack);
        _expired.Add(timer);
    }

    /// <summary>A new timer races with the work under way, but an older one only with a timer that was due just before
    /// it.</summary>
    public bool IsShort(VirtualTimer next, TimeSpan now) => next.SetAt == now
        ? next.Due - BusySince <= (longest ?? Short)
        : next.Due - BusySince < (longest ?? Short) / 10;

    /// <summary>Whether the timer can expire in a long stall, if the tasks stand at the right places.</summary>
    public bool MayBeLong(VirtualTimer next) => longest is null && isSlow && !IsTimed && next.Purpose == Purpose.Delay
        && next.Length < Generous;

    public bool Allow(VirtualTimer next, List<VirtualTimer> timers, TimeSpan now)
    {
        if (longest is not null) return IsShort(next, now);
        if (IsShort(next, now)) return timers.TrueForAll(timer => timer.Purpose != Purpose.Timeout || Spares(timer));

        // Whoever has set the delay may be about to set a shorter one, which must expire first.
        return isSlow && !IsTimed && !Internals.CanGoOn(next.Setter!) && _expired.TrueForAll(MayBeOvertaken)
            && timers.TrueForAll(timer => (timer.Purpose == Purpose.Delay && timer.Length < Generous) || Spares(timer));

        bool Spares(VirtualTimer timeout) => next.Due - timeout.SetAt <= timeout.Length / 4;

        bool MayBeOvertaken(VirtualTimer earlier) =>
            !earlier.IsCallingBack || (earlier.HasCalledBack && next.Due - earlier.Due < OfWokenTask);
    }
}
