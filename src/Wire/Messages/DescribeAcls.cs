using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the ACLs that match a filter. The fields are those of <see cref="AclBindingFilter"/>.</summary>
public sealed class DescribeAclsRequest : Message, IMessage<DescribeAclsRequest>
{
    public sbyte ResourceType = 1;
    public string? ResourceName;
    public sbyte PatternType = 3;
    public string? Principal;
    public string? Host;
    public sbyte Operation = 1;
    public sbyte PermissionType = 1;

    public static Layout<DescribeAclsRequest> Layout { get; } = new()
    {
        { SignedByte, m => ref m.ResourceType },
        { NullableText, m => ref m.ResourceName },
        { SignedByte, m => ref m.PatternType, "1+" },
        { NullableText, m => ref m.Principal },
        { NullableText, m => ref m.Host },
        { SignedByte, m => ref m.Operation },
        { SignedByte, m => ref m.PermissionType },
    };
}

public sealed class DescribeAclsResponse : Message, IMessage<DescribeAclsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public DescribedAclResource[] Resources = [];

    public static Layout<DescribeAclsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(DescribedAclResource.Layout), m => ref m.Resources },
    };
}

public sealed class DescribedAclResource
{
    public sbyte ResourceType;
    public string ResourceName = "";
    public sbyte PatternType = 3;
    public DescribedAcl[] Acls = [];

    public static Layout<DescribedAclResource> Layout { get; } = new()
    {
        { SignedByte, m => ref m.ResourceType },
        { Text, m => ref m.ResourceName },
        { SignedByte, m => ref m.PatternType, "1+" },
        { Array(DescribedAcl.Layout), m => ref m.Acls },
    };
}

public sealed class DescribedAcl
{
    public string Principal = "";
    public string Host = "";
    public sbyte Operation;
    public sbyte PermissionType;

    public static Layout<DescribedAcl> Layout { get; } = new()
    {
        { Text, m => ref m.Principal },
        { Text, m => ref m.Host },
        { SignedByte, m => ref m.Operation },
        { SignedByte, m => ref m.PermissionType },
    };
}
