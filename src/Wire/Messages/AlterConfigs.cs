using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Replaces all settings of topics or brokers. A setting that the request doesn't name returns to its
/// default.</summary>
public sealed class AlterConfigsRequest : Message, IMessage<AlterConfigsRequest>
{
    public AlteredResource[] Resources = [];
    public bool ValidateOnly;

    public static Layout<AlterConfigsRequest> Layout { get; } = new()
    {
        { Array(AlteredResource.Layout), m => ref m.Resources },
        { Bool, m => ref m.ValidateOnly },
    };
}

/// <summary>The part of an AlterConfigs request that replaces all settings of one topic or broker.</summary>
public sealed class AlteredResource
{
    /// <summary>The kind of resource: 2 for a topic, 4 for a broker.</summary>
    public sbyte Type;

    /// <summary>The name of the topic or the id of the broker. An empty name stands for all brokers.</summary>
    public string Name = "";

    public AlteredConfig[] Configs = [];

    public static Layout<AlteredResource> Layout { get; } = new()
    {
        { SignedByte, m => ref m.Type },
        { Text, m => ref m.Name },
        { Array(AlteredConfig.Layout), m => ref m.Configs },
    };
}

public sealed class AlteredConfig
{
    public string Name = "";
    public string? Value;

    public static Layout<AlteredConfig> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { NullableText, m => ref m.Value },
    };
}

public sealed class AlterConfigsResponse : Message, IMessage<AlterConfigsResponse>
{
    public int ThrottleTimeMs;
    public AlterConfigsResult[] Results = [];

    public static Layout<AlterConfigsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(AlterConfigsResult.Layout), m => ref m.Results },
    };
}

public sealed class AlterConfigsResult
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public sbyte Type;
    public string Name = "";

    public static Layout<AlterConfigsResult> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { SignedByte, m => ref m.Type },
        { Text, m => ref m.Name },
    };
}
