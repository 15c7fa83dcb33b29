using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Sets or removes quotas. The changes of one entity take effect together or not at all.</summary>
internal sealed class AlterClientQuotasRequest : Message, IMessage<AlterClientQuotasRequest>
{
    public QuotaAlteration[] Entries = [];
    public bool ValidateOnly;

    public static Layout<AlterClientQuotasRequest> Layout { get; } = new()
    {
        { Array(QuotaAlteration.Layout), m => ref m.Entries },
        { Bool, m => ref m.ValidateOnly },
    };
}

internal sealed class QuotaAlteration
{
    public QuotaEntityPart[] Entity = [];
    public QuotaOperation[] Ops = [];

    public static Layout<QuotaAlteration> Layout { get; } = new()
    {
        { Array(QuotaEntityPart.Layout), m => ref m.Entity },
        { Array(QuotaOperation.Layout), m => ref m.Ops },
    };
}

internal sealed class QuotaOperation
{
    public string Key = "";
    public double Value;
    public bool Remove;

    public static Layout<QuotaOperation> Layout { get; } = new()
    {
        { Text, m => ref m.Key },
        { Real, m => ref m.Value },
        { Bool, m => ref m.Remove },
    };
}

internal sealed class AlterClientQuotasResponse : Message, IMessage<AlterClientQuotasResponse>
{
    public int ThrottleTimeMs;
    public QuotaAlterationResult[] Entries = [];

    public static Layout<AlterClientQuotasResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(QuotaAlterationResult.Layout), m => ref m.Entries },
    };
}

internal sealed class QuotaAlterationResult
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public QuotaEntityPart[] Entity = [];

    public static Layout<QuotaAlterationResult> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(QuotaEntityPart.Layout), m => ref m.Entity },
    };
}
