using Reference.Broker.Connections;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Testing;

/// <summary>The versions to which a test has limited the requests of clients.</summary>
internal sealed class VersionLimits
{
    private ImmutableDictionary<ApiKey, Versions> _limits = [];

    public void Set(ApiKey key, Versions versions) =>
        ImmutableInterlocked.Update(ref _limits, limits => limits.SetItem(key, versions));

    /// <summary>Returns what a broker without this version would do, or null if the version is allowed.</summary>
    public ValueTask<Message?>? Refuse(ApiKey key, short version)
    {
        if (!_limits.TryGetValue(key, out var limit) || limit.Contains(version)) return null;
        return key == ApiKey.ApiVersions
            ? new(ApiVersionsAnswer.Unsupported())
            : ValueTask.FromException<Message?>(new MalformedRequestException(
                $"{key} {version} isn't supported, because the test "
                + (limit == Versions.None ? "has turned it off" : $"allows only {limit.First} to {limit.Last}")));
    }

    public void ShowIn(ApiVersionsResponse response)
    {
        foreach (var api in response.Apis)
            if (_limits.TryGetValue((ApiKey)api.Key, out var limit)) (api.First, api.Last) = (limit.First, limit.Last);
        response.Apis = Array.FindAll(response.Apis, api => api.First <= api.Last);
    }
}
