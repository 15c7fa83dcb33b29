using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Removes the ACLs that match any of the filters.</summary>
internal sealed class DeleteAclsRequest : Message, IMessage<DeleteAclsRequest>
{
    public AclBindingFilter[] Filters = [];

    public static Layout<DeleteAclsRequest> Layout { get; } = new()
    {
        { Array(AclBindingFilter.Layout), m => ref m.Filters },
    };
}

internal sealed class DeleteAclsResponse : Message, IMessage<DeleteAclsResponse>
{
    public int ThrottleTimeMs;

    /// <summary>One result for each filter, in the order of the request.</summary>
    public AclDeletionResult[] Results = [];

    public static Layout<DeleteAclsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(AclDeletionResult.Layout), m => ref m.Results },
    };
}

internal sealed class AclDeletionResult
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public DeletedAcl[] Matches = [];

    public static Layout<AclDeletionResult> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(DeletedAcl.Layout), m => ref m.Matches },
    };
}

/// <summary>An ACL that matched a filter. It is gone unless it has an error.</summary>
internal sealed class DeletedAcl : AclBinding
{
    public ErrorCode Error;
    public string? ErrorMessage;

    public static new Layout<DeletedAcl> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { SignedByte, m => ref m.ResourceType },
        { Text, m => ref m.ResourceName },
        { SignedByte, m => ref m.PatternType, "1+" },
        { Text, m => ref m.Principal },
        { Text, m => ref m.Host },
        { SignedByte, m => ref m.Operation },
        { SignedByte, m => ref m.PermissionType },
    };
}
