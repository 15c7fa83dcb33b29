using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Sets and deletes SCRAM credentials (KIP-554). One user's changes succeed or fail together.</summary>
internal sealed class AlterUserScramCredentialsRequest : Message, IMessage<AlterUserScramCredentialsRequest>
{
    public ScramCredentialDeletion[] Deletions = [];
    public ScramCredentialUpsertion[] Upsertions = [];

    public static Layout<AlterUserScramCredentialsRequest> Layout { get; } = new()
    {
        { Array(ScramCredentialDeletion.Layout), m => ref m.Deletions },
        { Array(ScramCredentialUpsertion.Layout), m => ref m.Upsertions },
    };
}

internal sealed class ScramCredentialDeletion
{
    public string Name = "";

    /// <inheritdoc cref="ScramCredentialInfo.Mechanism"/>
    public sbyte Mechanism;

    public static Layout<ScramCredentialDeletion> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { SignedByte, m => ref m.Mechanism },
    };
}

internal sealed class ScramCredentialUpsertion
{
    public string Name = "";

    /// <inheritdoc cref="ScramCredentialInfo.Mechanism"/>
    public sbyte Mechanism;
    public int Iterations;
    public byte[] Salt = [];

    /// <summary>PBKDF2 of the password, which itself never reaches the broker.</summary>
    public byte[] SaltedPassword = [];

    public static Layout<ScramCredentialUpsertion> Layout { get; } = new()
    {
        { Text, m => ref m.Name },
        { SignedByte, m => ref m.Mechanism },
        { Int, m => ref m.Iterations },
        { Bytes, m => ref m.Salt },
        { Bytes, m => ref m.SaltedPassword },
    };
}

internal sealed class AlterUserScramCredentialsResponse : Message, IMessage<AlterUserScramCredentialsResponse>
{
    public int ThrottleTimeMs;
    public AlteredScramUser[] Results = [];

    public static Layout<AlterUserScramCredentialsResponse> Layout { get; } = new()
    {
        { Int, m => ref m.ThrottleTimeMs },
        { Array(AlteredScramUser.Layout), m => ref m.Results },
    };
}

internal sealed class AlteredScramUser
{
    public string User = "";
    public ErrorCode Error;
    public string? ErrorMessage;

    public static Layout<AlteredScramUser> Layout { get; } = new()
    {
        { Text, m => ref m.User },
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
    };
}
