namespace Reference.Hosting.Monitoring;

/// <summary>A quantity that operators monitor, with its current values.</summary>
/// <param name="Name">The name that Prometheus shows. A name that ends with <c>_total</c> marks a counter.</param>
/// <param name="Help">A description of the metric.</param>
/// <param name="Samples">One value for each combination of labels.</param>
public sealed record Metric(string Name, string Help, IEnumerable<Sample> Samples)
{
    /// <summary>Creates a metric that has one value and no labels.</summary>
    public Metric(string name, string help, double value) : this(name, help, [new(value)])
    {
    }

    /// <summary>Returns two metrics: the number of finished operations, and their total duration.</summary>
    public static Metric[] CountAndSum(string name, string what, long count, double sumMs, (string, object)[] labels) =>
    [
        new(name + "_count", $"The number of {what}.", [new(count, labels)]),
        new(name + "_sum", $"How long all {what} took together, in milliseconds.", [new(sumMs, labels)]),
    ];
}

/// <summary>One value of a metric. The labels say what was measured, for example which topic.</summary>
public sealed record Sample(double Value, params (string Name, object Value)[] Labels);
