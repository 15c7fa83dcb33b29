namespace Reference.Checking.Observed;

/// <summary>The highest end of each log that a leader has reported to consumers, with that leader's epoch.</summary>
internal sealed record SeenEnds(ImmutableDictionary<string, (int Epoch, long End)> Ends)
{
    public static readonly SeenEnds None = new(ImmutableDictionary<string, (int, long)>.Empty);

    /// <summary>A leader has reported an end. One that has been replaced may not know it yet, and may lag.</summary>
    public SeenEnds Report(string log, int epoch, long end, out Violation? violation)
    {
        var before = Ends.GetValueOrDefault(log);
        violation = epoch < before.Epoch || end >= before.End ? null : Property.ReportedEndNeverGoesBack.Broken(
            Harm.WentBack, $"{log} ended at offset {before.End}, and later at {end} in leader epoch {epoch}");
        return end > before.End ? new(Ends.SetItem(log, (epoch, end))) : this;
    }

    /// <summary>Judges an offset that a consumer was given, together with the high watermark.</summary>
    public static Violation? Read(string log, long offset, long highWatermark) => offset < highWatermark ? null
        : Property.ConsumedRecordsStay.Broken(Harm.Altered,
            $"{log}: a consumer was given offset {offset}, although only those below {highWatermark} are committed");
}
