using System.Runtime.CompilerServices;
using Microsoft.Coyote;

namespace Reference.Coyote;

/// <summary>Sets the virtual clock of <see cref="CoyoteTest"/>.</summary>
public static class ClockSettings
{
    private static readonly ConditionalWeakTable<Configuration, StrongBox<TimeSpan>> Stalls = [];

    /// <summary>Sets how much time may pass while a task could run. All timers and timeouts of up to this length then
    /// race with work that takes no time. With zero, only timers that are due together race.</summary>
    public static Configuration WithLongestStall(this Configuration configuration, TimeSpan stall)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentOutOfRangeException.ThrowIfLessThan(stall, TimeSpan.Zero);
        Stalls.AddOrUpdate(configuration, new(stall));
        return configuration;
    }

    internal static TimeSpan? LongestStallOf(Configuration configuration) =>
        Stalls.TryGetValue(configuration, out var stall) ? stall.Value : null;
}
