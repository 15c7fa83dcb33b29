using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Adds ACLs. Adding one that exists changes nothing.</summary>
internal sealed class CreateAclsRequest : Message, IMessage<CreateAclsRequest>
{
    public AclBinding[] Creations = [];

    public static Layout<CreateAclsRequest> Layout { get; } = new()
    {
        { Array(AclBinding.Layout), m => ref m.Creations },
    };
}

internal sealed class CreateAclsResponse : Message, IMessage<CreateAclsResponse>
{
    public int ThrottleTimeMs;

    /// <summary>One result for each creation, in the order of the request.</summary>
    public AclCreationResult[] Results = [];

    public static Layout<CreateAclsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(AclCreationResult.Layout), m => ref m.Results },
    };
}

internal sealed class AclCreationResult
{
    public ErrorCode Error;
    public string? ErrorMessage;

    public static Layout<AclCreationResult> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
    };
}
