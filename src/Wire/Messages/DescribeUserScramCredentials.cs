using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Asks which SCRAM mechanisms users have credentials for (KIP-554).</summary>
internal sealed class DescribeUserScramCredentialsRequest : Message, IMessage<DescribeUserScramCredentialsRequest>
{
    /// <summary>Null or empty stands for all users.</summary>
    public ScramUser[]? Users;

    public static Layout<DescribeUserScramCredentialsRequest> Layout { get; } = new()
    {
        { NullableArray(ScramUser.Layout), m => ref m.Users },
    };
}

internal sealed class ScramUser
{
    public string Name = "";

    public static Layout<ScramUser> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
    };
}

internal sealed class DescribeUserScramCredentialsResponse : Message, IMessage<DescribeUserScramCredentialsResponse>
{
    public int ThrottleTimeMs;
    public ErrorCode Error;
    public string? ErrorMessage;
    public DescribedScramUser[] Results = [];

    public static Layout<DescribeUserScramCredentialsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(DescribedScramUser.Layout), m => ref m.Results },
    };
}

internal sealed class DescribedScramUser
{
    public string User = "";
    public ErrorCode Error;
    public string? ErrorMessage;
    public ScramCredentialInfo[] CredentialInfos = [];

    public static Layout<DescribedScramUser> Layout { get; } = new()
    {
        { Text, m => ref m.User },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Array(ScramCredentialInfo.Layout), m => ref m.CredentialInfos },
    };
}

internal sealed class ScramCredentialInfo
{
    /// <summary>1 is SCRAM-SHA-256, and 2 is SCRAM-SHA-512.</summary>
    public sbyte Mechanism;
    public int Iterations;

    public static Layout<ScramCredentialInfo> Layout { get; } = new()
    {
        { SignedByte, m => ref m.Mechanism },
        { Int, m => ref m.Iterations },
    };
}
