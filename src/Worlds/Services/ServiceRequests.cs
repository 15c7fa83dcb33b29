using Reference.Coordination;

namespace Reference.Worlds.Services;

/// <summary>Creates the requests that simulated clients send.</summary>
public static class Requests
{
    public static CreateRequest Create(string path, CreateMode mode = CreateMode.Persistent, string data = "",
        AclList? acl = null, bool stat = false) =>
        new(path, Bytes(data), acl ?? AclList.Open, mode, stat);

    public static SetDataRequest Set(string path, string data, int version = -1) => new(path, Bytes(data), version);

    public static MultiRequest Multi(params WriteRequest[] operations) => new([.. operations]);

    public static SetWatchesRequest SetWatches(
        long seen, string[]? data = null, string[]? exist = null, string[]? child = null) =>
        new(seen, [.. data ?? []], [.. exist ?? []], [.. child ?? []], [], []);

    public static Blob Bytes(string text) => Blob.Of(System.Text.Encoding.UTF8.GetBytes(text));

    public static string Text(Blob blob) => System.Text.Encoding.UTF8.GetString(blob.Span);
}
