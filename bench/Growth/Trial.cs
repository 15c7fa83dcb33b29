namespace Reference.Bench.Growth;

/// <summary>An experiment that can run at any size, on servers of its own.</summary>
/// <param name="Name">A word for <c>--only</c>.</param>
/// <param name="Items">What the size counts, such as "znodes".</param>
/// <param name="WholeSize">The size at which the figures are promised.</param>
internal abstract record Trial(string Name, string Items, int WholeSize)
{
    /// <summary>Whether the experiment needs only an ensemble, so that Apache ZooKeeper can take part.</summary>
    public virtual bool SuitsZooKeeper => false;

    /// <summary>Starts servers in a new folder, measures them and ends them, also if it fails or is cancelled.
    /// </summary>
    public abstract Task<Figure[]> RunAsync(Subject subject, int size, string folder, CancellationToken cancellation);
}

/// <summary>One result of a trial.</summary>
internal sealed record Figure(string What, string Unit, double Value, Scaling Scaling);

/// <summary>How a figure gives the cost of one item.</summary>
internal enum Scaling
{
    /// <summary>The time or memory for all items.</summary>
    Total,

    /// <summary>A speed, of which more is better.</summary>
    Rate,

    /// <summary>A cost that shouldn't depend on the size, such as the longest wait.</summary>
    Flat,
}
