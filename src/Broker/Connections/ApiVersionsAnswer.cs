using Reference.Replication.Admission;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>Creates the responses to ApiVersions requests. A response lists the request types and versions that this
/// broker supports.</summary>
public static class ApiVersionsAnswer
{
    /// <summary>Clients of earlier versions fail on a supported feature whose lowest level is 0.</summary>
    private const short FirstVersionWithLevelZero = 4;

    /// <summary>Returns a list of all supported request types and their versions.</summary>
    public static ApiVersionsResponse All() => new()
    {
        Apis = [.. Apis.All.Select(api => new ApiVersion { Key = (short)api.Key, First = api.First, Last = api.Last })],
    };

    /// <summary>Returns the response to an ApiVersions request whose version isn't supported. The client can then
    /// choose a supported version from the response.</summary>
    public static ApiVersionsResponse Unsupported() => new()
    {
        Error = ErrorCode.UnsupportedVersion,
        Apis = Array.FindAll(All().Apis, api => api.Key == (short)ApiKey.ApiVersions),
    };

    /// <summary>From version 3 on, a request must name the client's software and its version.</summary>
    [Rule("CTRL-FEATURE-1")]
    internal static ApiVersionsResponse To(ApiVersionsRequest request, short version, FinalizedFeatures features)
    {
        if (version >= 3 && !(IsName(request.ClientSoftwareName) && IsName(request.ClientSoftwareVersion)))
            return new() { Error = ErrorCode.InvalidRequest };
        return new()
        {
            Apis = Array.FindAll(All().Apis, api => IsOffered((ApiKey)api.Key, features)),
            SupportedFeatures = version >= FirstVersionWithLevelZero ? SupportedFeatures() : [],
            FinalizedFeaturesEpoch = features.Epoch,
            FinalizedFeatures = [.. features.Levels.Select(one =>
                new FinalizedFeature { Name = one.Key, MinVersionLevel = one.Value, MaxVersionLevel = one.Value })],
        };
    }

    /// <summary>Returns the response of a node with <c>process.roles</c>.</summary>
    [Rule("CTRL-FEATURE-6")]
    internal static ApiVersionsResponse OfNode(ApiVersionsRequest request, short version, FinalizedFeatures features)
    {
        var (name, level) = (MetadataVersion.Name, MetadataVersion.Level);
        var answer = To(request, version, features.With(name, level));
        if (answer.Error == ErrorCode.None)
            answer.SupportedFeatures =
                [.. answer.SupportedFeatures, new() { Name = name, MinVersion = level, MaxVersion = level }];
        return answer;
    }

    internal static SupportedFeature[] SupportedFeatures() =>
    [
        .. Feature.All.Where(feature => feature.MaxLevel > 0)
            .Select(feature => new SupportedFeature { Name = feature.Name, MaxVersion = feature.MaxLevel }),
    ];

    /// <summary>Returns whether clients hear of a request at these levels.</summary>
    /// <remarks>The versions of transactions don't depend on a level. A producer that learns of a new level from one
    /// broker uses it with all, but knows their versions from the time when it connected to each.</remarks>
    private static bool IsOffered(ApiKey key, FinalizedFeatures features) => key switch
    {
        ApiKey.ConsumerGroupHeartbeat or ApiKey.ConsumerGroupDescribe => features.LevelOf(Feature.Groups) >= 1,
        _ => true,
    };

    private static bool IsName(string text) => text is [not ('-' or '.'), ..] and [.., not ('-' or '.')]
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.');
}
