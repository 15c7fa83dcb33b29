using Reference.Wire.Protocol;
using static Reference.Wire.Protocol.FieldTypes;

namespace Reference.Wire.Messages;

/// <summary>Begins a login. After version 0 the mechanism's tokens travel as bare frames, and after version 1 in
/// <see cref="SaslAuthenticateRequest"/>.</summary>
internal sealed class SaslHandshakeRequest : Message, IMessage<SaslHandshakeRequest>
{
    public string Mechanism = "";

    public static Layout<SaslHandshakeRequest> Layout { get; } = new()
    {
        { Text, m => ref m.Mechanism },
    };
}

/// <summary>Lists the mechanisms that the listener offers.</summary>
internal sealed class SaslHandshakeResponse : Message, IMessage<SaslHandshakeResponse>
{
    public ErrorCode Error;
    public string[] Mechanisms = [];

    public static Layout<SaslHandshakeResponse> Layout { get; } = new()
    {
        { Code, m => ref m.Error },
        { Array(Text), m => ref m.Mechanisms },
    };
}
