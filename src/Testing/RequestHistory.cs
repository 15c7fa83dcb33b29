namespace Reference.Testing;

/// <summary>The latest requests that the brokers of a cluster have served.</summary>
internal sealed class RequestHistory
{
    public const int Capacity = 100_000, MaxIdLength = 255;

    private readonly Queue<ServedRequest> _requests = [];

    public void Add(ServedRequest request)
    {
        if (request.ClientId is { Length: > MaxIdLength } id) request = request with { ClientId = id[..MaxIdLength] };
        lock (_requests)
        {
            if (_requests.Count == Capacity) _requests.Dequeue();
            _requests.Enqueue(request);
        }
    }

    public ServedRequest[] ToArray()
    {
        lock (_requests) return [.. _requests];
    }

    public void Clear()
    {
        lock (_requests) _requests.Clear();
    }
}
