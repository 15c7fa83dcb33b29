using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

/// <summary>Creates the responses to ApiVersions requests. A response lists the request types and versions that this
/// broker supports.</summary>
public static class ApiVersionsAnswer
{
    /// <summary>Returns a list of all supported request types and their versions.</summary>
    public static ApiVersionsResponse All() => new()
    {
        Apis = [.. Apis.All.Select(api => new ApiVersion { Key = (short)api.Key, First = api.First, Last = api.Last })],
    };

    /// <summary>Returns the response to an ApiVersions request whose version isn't supported. The client can then
    /// choose a supported version from the response.</summary>
    public static ApiVersionsResponse Unsupported()
    {
        var response = All();
        response.Error = ErrorCode.UnsupportedVersion;
        return response;
    }
}
