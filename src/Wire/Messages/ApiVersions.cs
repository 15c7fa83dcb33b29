using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks a broker which APIs it serves, and in which versions.</summary>
public sealed class ApiVersionsRequest : Message, IMessage<ApiVersionsRequest>
{
    public string ClientSoftwareName = "";
    public string ClientSoftwareVersion = "";

    public static Layout<ApiVersionsRequest> Layout { get; } = new()
    {
        { Text, m => ref m.ClientSoftwareName, "3+" },
        { Text, m => ref m.ClientSoftwareVersion, "3+" },
    };
}

public sealed class ApiVersionsResponse : Message, IMessage<ApiVersionsResponse>
{
    public ErrorCode Error;
    public ApiVersion[] Apis = [];
    public int ThrottleTimeMs;
    public long FinalizedFeaturesEpoch = -1;
    public SupportedFeature[] SupportedFeatures = [];
    public FinalizedFeature[] FinalizedFeatures = [];

    /// <summary>
    /// Our own extension, in the response to a controller's probe: the leaders that this broker can't fetch from. A
    /// broker names itself while its connections to the ensemble keep stalling.
    /// </summary>
    public int[] UnreachedLeaders = [];

    public static Layout<ApiVersionsResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Array(ApiVersion.Layout), m => ref m.Apis },
        { Int, m => ref m.ThrottleTimeMs, "1+" },
        { Array(SupportedFeature.Layout), m => ref m.SupportedFeatures, "3+", 0 },
        { Long, m => ref m.FinalizedFeaturesEpoch, "3+", 1 },
        { Array(FinalizedFeature.Layout), m => ref m.FinalizedFeatures, "3+", 2 },
        { Array(Int), m => ref m.UnreachedLeaders, "3+", 100 },
    };

    /// <summary>Returns the highest level of a feature that the broker supports, or null if it names none.</summary>
    internal short? MaxLevelOf(string feature) => SupportedFeatures.FirstOrDefault(f => f.Name == feature)?.MaxVersion;
}

/// <summary>An API of Kafka's protocol, with the oldest and the newest version that the broker serves.</summary>
public sealed class ApiVersion
{
    public short Key;
    public short First;
    public short Last;

    public static Layout<ApiVersion> Layout { get; } = new()
    {
        { Short, m => ref m.Key },
        { Short, m => ref m.First },
        { Short, m => ref m.Last },
    };
}

/// <summary>The levels of a feature, such as <c>transaction.version</c>, that the broker can work with
/// (KIP-584).</summary>
public sealed class SupportedFeature
{
    public string Name = "";
    public short MinVersion;
    public short MaxVersion;

    public static Layout<SupportedFeature> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Short, m => ref m.MinVersion },
        { Short, m => ref m.MaxVersion },
    };
}

/// <summary>The level of a feature that the whole cluster uses.</summary>
public sealed class FinalizedFeature
{
    public string Name = "";
    public short MaxVersionLevel;
    public short MinVersionLevel;

    public static Layout<FinalizedFeature> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { Short, m => ref m.MaxVersionLevel },
        { Short, m => ref m.MinVersionLevel },
    };
}
