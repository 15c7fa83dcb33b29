namespace Reference.Coyote.Reports;

/// <summary>A line that an activity has run. Without an activity, the timer that this line has set expires.</summary>
/// <param name="number">Later rows have higher numbers.</param>
internal sealed class Row(long number, Activity? who, Place place)
{
    public long Number => number;

    public Activity? Who => who;

    public Place Place => place;

    public string? Remark { get; set; }

    /// <summary>The last few, since a line may be a loop, or a whole method without symbols.</summary>
    public List<Usage> Usages => field ??= [];

    /// <summary>Whether the story has dropped rows before this one.</summary>
    public bool FollowsGap { get; set; }

    public bool Throws => Remark?.StartsWith("throws", StringComparison.Ordinal) == true;

    public bool IsInterrupted => Remark?.StartsWith("interrupted", StringComparison.Ordinal) == true;
}
