using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Changes individual settings of topics or brokers (KIP-339). All other settings keep their values.</summary>
public sealed class IncrementalAlterConfigsRequest : Message, IMessage<IncrementalAlterConfigsRequest>
{
    public ChangedResource[] Resources = [];
    public bool ValidateOnly;

    public static Layout<IncrementalAlterConfigsRequest> Layout { get; } = new()
    {
        { Array(ChangedResource.Layout), m => ref m.Resources },
        { Bool, m => ref m.ValidateOnly },
    };
}

public sealed class ChangedResource
{
    /// <summary>The kind of resource: 2 for a topic, 4 for a broker.</summary>
    public sbyte Type;

    /// <summary>The name of the topic or the id of the broker. An empty name stands for all brokers.</summary>
    public string Name = "";

    public ChangedConfig[] Configs = [];

    public static Layout<ChangedResource> Layout { get; } = new()
    {
        { SignedByte, m => ref m.Type },
        { Text, m => ref m.Name },
        { Array(ChangedConfig.Layout), m => ref m.Configs },
    };
}

public sealed class ChangedConfig
{
    public string Name = "";

    /// <summary>The kind of change: 0 sets the value, 1 deletes the setting, 2 appends to a list, and 3 removes from a
    /// list.</summary>
    public sbyte Operation;

    public string? Value;

    public static Layout<ChangedConfig> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { SignedByte, m => ref m.Operation },
        { NullableText, m => ref m.Value },
    };
}

public sealed class IncrementalAlterConfigsResponse : Message, IMessage<IncrementalAlterConfigsResponse>
{
    public int ThrottleTimeMs;
    public AlterConfigsResult[] Results = [];

    public static Layout<IncrementalAlterConfigsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(AlterConfigsResult.Layout), m => ref m.Results },
    };
}
