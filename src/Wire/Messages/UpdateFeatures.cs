using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Changes the levels of features for the whole cluster (KIP-584).</summary>
internal sealed class UpdateFeaturesRequest : Message, IMessage<UpdateFeaturesRequest>
{
    public int TimeoutMs = 60000;
    public FeatureUpdate[] Updates = [];
    public bool ValidateOnly;

    public static Layout<UpdateFeaturesRequest> Layout { get; } = new()
    {
        { Int, m => ref m.TimeoutMs },
        { Array(FeatureUpdate.Layout), m => ref m.Updates },
        { Bool, m => ref m.ValidateOnly, "1+" },
    };
}

internal sealed class FeatureUpdate
{
    public string Feature = "";

    /// <summary>0 switches the feature off.</summary>
    public short Level;

    public bool AllowDowngrade;

    /// <summary>1 for an upgrade, 2 for a downgrade, and 3 for one that may lose metadata.</summary>
    public sbyte UpgradeType = 1;

    public static Layout<FeatureUpdate> Layout { get; } = new()
    {
        { Text, m => ref m.Feature },
        { Short, m => ref m.Level },
        { Bool, m => ref m.AllowDowngrade, "0" },
        { SignedByte, m => ref m.UpgradeType, "1+" },
    };
}

/// <summary>All updates succeed or fail together, so only a success has results.</summary>
internal sealed class UpdateFeaturesResponse : Message, IMessage<UpdateFeaturesResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public FeatureUpdateResult[] Results = [];

    public static Layout<UpdateFeaturesResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(FeatureUpdateResult.Layout), m => ref m.Results, "0-1" },
    };
}

internal sealed class FeatureUpdateResult
{
    public string Feature = "";
    public ErrorCode Error;
    public string? ErrorMessage;

    public static Layout<FeatureUpdateResult> Layout { get; } = new()
    {
        { Text, m => ref m.Feature },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
    };
}
