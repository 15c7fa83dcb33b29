namespace Reference.Bench.Growth;

/// <summary>Measures the processor time for the load of <see cref="SteadyRecords"/> against the cluster's age, because
/// young servers also compile their code.</summary>
internal sealed record WarmRecords() : Trial("warm", "seconds under that load", 60)
{
    public override async Task<Figure[]> RunAsync(Subject subject, int size, string folder,
        CancellationToken cancellation)
    {
        var (_, cores) = await SteadyRecords.MeasureAsync(subject, size, megabytes: 0, folder, cancellation);
        return [new("1,000 records a second: all servers", "cores", cores, Scaling.Flat)];
    }
}
