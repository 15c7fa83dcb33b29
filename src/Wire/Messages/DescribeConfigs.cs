using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks for the settings of topics and brokers, and for the source of each value.</summary>
public sealed class DescribeConfigsRequest : Message, IMessage<DescribeConfigsRequest>
{
    public ConfigResource[] Resources = [];
    public bool IncludeSynonyms;
    public bool IncludeDocumentation;

    public static Layout<DescribeConfigsRequest> Layout { get; } = new()
    {
        { Array(ConfigResource.Layout), m => ref m.Resources },
        { Bool, m => ref m.IncludeSynonyms, "1+" },
        { Bool, m => ref m.IncludeDocumentation, "3+" },
    };
}

public sealed class ConfigResource
{
    /// <summary>The kind of resource: 2 for a topic, 4 for a broker.</summary>
    public sbyte Type;

    /// <summary>The name of the topic or the id of the broker. An empty name stands for all brokers.</summary>
    public string Name = "";

    /// <summary>The names of the settings to return, or null for all settings.</summary>
    public string[]? Keys;

    public static Layout<ConfigResource> Layout { get; } = new()
    {
        { SignedByte, m => ref m.Type },
        { Text, m => ref m.Name },
        { NullableArray(Text), m => ref m.Keys },
    };
}

public sealed class DescribeConfigsResponse : Message, IMessage<DescribeConfigsResponse>
{
    public int ThrottleTimeMs;
    public DescribeConfigsResult[] Results = [];

    public static Layout<DescribeConfigsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(DescribeConfigsResult.Layout), m => ref m.Results },
    };
}

public sealed class DescribeConfigsResult
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public sbyte Type;
    public string Name = "";
    public DescribedConfig[] Configs = [];

    public static Layout<DescribeConfigsResult> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { SignedByte, m => ref m.Type },
        { Text, m => ref m.Name },
        { Array(DescribedConfig.Layout), m => ref m.Configs },
    };
}

public sealed class DescribedConfig
{
    public string Name = "";
    public string? Value;
    public bool ReadOnly;
    public bool IsDefault;

    /// <summary>Where the setting's value is defined: for the topic (1), for this broker (2), for all brokers (3), in
    /// the configuration file (4), or as a built-in default (5).</summary>
    public sbyte Source = -1;

    public bool IsSensitive;
    public ConfigSynonym[] Synonyms = [];

    /// <summary>0 unknown, 1 boolean, 2 string, 3 int, 4 short, 5 long, 6 double, 7 list, 8 class, 9
    /// password.</summary>
    public sbyte Type;
    public string? Documentation;

    public static Layout<DescribedConfig> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { NullableText, m => ref m.Value },
        { Bool, m => ref m.ReadOnly },
        { Bool, m => ref m.IsDefault, "0" },
        { SignedByte, m => ref m.Source, "1+" },
        { Bool, m => ref m.IsSensitive },
        { Array(ConfigSynonym.Layout), m => ref m.Synonyms, "1+" },
        { SignedByte, m => ref m.Type, "3+" },
        { NullableText, m => ref m.Documentation, "3+" },
    };
}

/// <summary>A value of a setting together with its source, such as the topic or the configuration file. A
/// DescribeConfigs response lists the effective value first.</summary>
public sealed class ConfigSynonym
{
    public string Name = "";
    public string? Value;
    public sbyte Source;

    public static Layout<ConfigSynonym> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { NullableText, m => ref m.Value },
        { SignedByte, m => ref m.Source },
    };
}
