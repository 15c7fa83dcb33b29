using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the quotas of the users, clients or addresses that match all components.</summary>
internal sealed class DescribeClientQuotasRequest : Message, IMessage<DescribeClientQuotasRequest>
{
    public QuotaComponent[] Components = [];

    /// <summary>Whether to leave out entities that have a part for which there is no component.</summary>
    public bool Strict;

    public static Layout<DescribeClientQuotasRequest> Layout { get; } = new()
    {
        { Array(QuotaComponent.Layout), m => ref m.Components },
        { Bool, m => ref m.Strict },
    };
}

internal sealed class QuotaComponent
{
    /// <summary>The values of <see cref="MatchType"/>: the given name, the default entry, or any entry.</summary>
    public const sbyte Exact = 0, Default = 1, Any = 2;

    /// <inheritdoc cref="QuotaEntityPart.EntityType"/>
    public string EntityType = "";
    public sbyte MatchType;
    public string? Match;

    public static Layout<QuotaComponent> Layout { get; } = new()
    {
        { Text, m => ref m.EntityType },
        { SignedByte, m => ref m.MatchType },
        { NullableText, m => ref m.Match },
    };
}

internal sealed class DescribeClientQuotasResponse : Message, IMessage<DescribeClientQuotasResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public DescribedQuotas[]? Entries;

    public static Layout<DescribeClientQuotasResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { NullableArray(DescribedQuotas.Layout), m => ref m.Entries },
    };
}

internal sealed class DescribedQuotas
{
    public QuotaEntityPart[] Entity = [];
    public QuotaValue[] Values = [];

    public static Layout<DescribedQuotas> Layout { get; } = new()
    {
        { Array(QuotaEntityPart.Layout), m => ref m.Entity },
        { Array(QuotaValue.Layout), m => ref m.Values },
    };
}

/// <summary>A user, a client id or an address. An entity is one of these, or a user and a client id.</summary>
internal sealed class QuotaEntityPart
{
    /// <summary>The values of <see cref="EntityType"/>.</summary>
    public const string User = "user", ClientId = "client-id", Ip = "ip";

    /// <summary><c>user</c>, <c>client-id</c> or <c>ip</c>.</summary>
    public string EntityType = "";

    /// <summary>The name, or null for the default entry.</summary>
    public string? EntityName;

    public static Layout<QuotaEntityPart> Layout { get; } = new()
    {
        { Text, m => ref m.EntityType },
        { NullableText, m => ref m.EntityName },
    };
}

internal sealed class QuotaValue
{
    public string Key = "";
    public double Value;

    public static Layout<QuotaValue> Layout { get; } = new()
    {
        { Text, m => ref m.Key },
        { Real, m => ref m.Value },
    };
}
