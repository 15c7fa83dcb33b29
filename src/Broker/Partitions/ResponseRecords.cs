using Reference.Broker.Storage;
using Reference.Hosting;
using Reference.Wire.Batches;
using Reference.Wire.Protocol;

namespace Reference.Broker.Partitions;

/// <summary>Owns the buffers and files that hold the records of a fetch response, until it has been sent.</summary>
internal sealed class ResponseRecords(HostedPartitions host, ClientMemory.Client memory) : IDisposable
{
    /// <summary>So many files may be open for all responses together, however slowly their clients read.</summary>
    private const int MaxExcerpts = 16;

    private readonly List<(HostedPartition Partition, RecordSlice Slice)> _slices = [];
    private List<(HostedPartition Partition, LogExcerpt Excerpt)>? _excerpts;

    public bool HasRoomForExcerpt => memory.SendsFiles && Volatile.Read(ref host.OpenExcerpts) < MaxExcerpts;

    public Records Add(HostedPartition partition, RecordSlice slice)
    {
        memory.Take(slice.Capacity);
        _slices.Add((partition, slice));
        return new(slice.Memory);
    }

    public Records Add(HostedPartition partition, LogExcerpt excerpt)
    {
        Interlocked.Increment(ref host.OpenExcerpts);
        (_excerpts ??= []).Add((partition, excerpt));
        return new(excerpt, excerpt.Position, excerpt.Bytes);
    }

    public void CountAsSent(bool toFollower)
    {
        foreach (var (partition, slice) in _slices) partition.CountSent(slice.Memory.Span, toFollower);
        if (_excerpts is null) return;
        foreach (var (partition, excerpt) in _excerpts) partition.CountSent(excerpt, toFollower);
    }

    public void Dispose()
    {
        foreach (var (_, slice) in _slices)
        {
            memory.Release(slice.Capacity);
            slice.Release();
        }
        _slices.Clear();
        if (_excerpts is null) return;
        foreach (var (_, excerpt) in _excerpts)
        {
            excerpt.Dispose();
            Interlocked.Decrement(ref host.OpenExcerpts);
            if (excerpt.Failure is { } failure) host.Watch(Task.FromException(failure));
        }
        _excerpts = null;
    }
}
