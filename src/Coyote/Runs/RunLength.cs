namespace Reference.Coyote.Runs;

/// <summary>How long a run is, or is expected to be.</summary>
/// <param name="Choices">The steps that more than one operation could take.</param>
/// <param name="AtNewSites">The choices at instructions that the run had hardly visited.</param>
internal readonly record struct RunLength(int Steps, int Choices, int AtNewSites)
{
    /// <summary>Returns what to expect after one more run. The longest run counts, but it fades, because the first
    /// ones fill static caches. With priorities a task may have spun, so the steps of such a run don't count.</summary>
    public RunLength After(RunLength run, bool hadPriorities) => new(
        hadPriorities ? Steps : Fade(Steps, run.Steps), Fade(Choices, run.Choices), Fade(AtNewSites, run.AtNewSites));

    public override string ToString() => $"{Steps}.{Choices}.{AtNewSites}";

    private static int Fade(int expected, int seen) => Math.Max(seen, expected - expected / 64);
}
