using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>One ACL: who may or may not do what with which resources.</summary>
internal class AclBinding
{
    /// <summary>2 is a topic, 3 a group, 4 the cluster, and 5 a transactional id.</summary>
    public sbyte ResourceType;

    public string ResourceName = "";

    /// <summary>3 means the name itself, and 4 all names that begin with it.</summary>
    public sbyte PatternType = 3;

    public string Principal = "";
    public string Host = "";

    /// <summary>From 2 on: All, Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs,
    /// AlterConfigs, IdempotentWrite.</summary>
    public sbyte Operation;

    /// <summary>2 denies, and 3 allows.</summary>
    public sbyte PermissionType;

    public static Layout<AclBinding> Layout { get; } = new()
    {
        { SignedByte, m => ref m.ResourceType },
        { Text, m => ref m.ResourceName },
        { SignedByte, m => ref m.PatternType, "1+" },
        { Text, m => ref m.Principal },
        { Text, m => ref m.Host },
        { SignedByte, m => ref m.Operation },
        { SignedByte, m => ref m.PermissionType },
    };
}

/// <summary>Selects ACLs by the fields of <see cref="AclBinding"/>. Null and 1 match every value. One filter
/// is also the whole request of DescribeAcls.</summary>
internal sealed class AclBindingFilter : Message, IMessage<AclBindingFilter>
{
    public sbyte ResourceType = 1;
    public string? ResourceName;

    /// <summary>2 selects all patterns that apply to the name: itself, <c>*</c> and its prefixes.</summary>
    public sbyte PatternType = 3;

    public string? Principal;
    public string? Host;
    public sbyte Operation = 1;
    public sbyte PermissionType = 1;

    public static Layout<AclBindingFilter> Layout { get; } = new()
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
