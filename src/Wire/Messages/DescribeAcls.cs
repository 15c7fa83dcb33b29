using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>The ACLs that match the request, which is an <see cref="AclBindingFilter"/>.</summary>
internal sealed class DescribeAclsResponse : Message, IMessage<DescribeAclsResponse>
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

internal sealed class DescribedAclResource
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

internal sealed class DescribedAcl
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
