using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Carries the client's next token of a login.</summary>
internal sealed class SaslAuthenticateRequest : Message, IMessage<SaslAuthenticateRequest>
{
    public byte[] AuthBytes = [];

    public static Layout<SaslAuthenticateRequest> Layout { get; } = new()
    {
        { Bytes, m => ref m.AuthBytes },
    };
}

internal sealed class SaslAuthenticateResponse : Message, IMessage<SaslAuthenticateResponse>
{
    public ErrorCode Error;
    public string? ErrorMessage;
    public byte[] AuthBytes = [];

    /// <summary>In the last response of a login, the time within which the client must log in again. 0 means
    /// never.</summary>
    public long SessionLifetimeMs;

    public static Layout<SaslAuthenticateResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { NullableText, m => ref m.ErrorMessage },
        { Bytes, m => ref m.AuthBytes },
        { Long, m => ref m.SessionLifetimeMs, "1+" },
    };
}
