using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Connections;

internal static class ResponseFrames
{
    /// <param name="header">The header of the request.</param>
    /// <param name="isBare">Whether to send only the raw SASL token, as after SaslHandshake v0.</param>
    public static void Response(
        this WireWriter writer, Api api, RequestHeader header, Message answer, bool isBare = false)
    {
        writer.BeginFrame();
        if (isBare) writer.Raw(((SaslAuthenticateResponse)answer).AuthBytes);
        else
        {
            writer.Int32(header.CorrelationId);
            if (api.FlexibleResponseHeader(header.Version)) writer.UnsignedVarint(0);
            // Every client can read version 0, and learns from it which version to ask in.
            var refusesVersion = answer is ApiVersionsResponse { Error: ErrorCode.UnsupportedVersion };
            api.WriteResponse(writer, answer, refusesVersion ? (short)0 : header.Version);
        }
        writer.EndFrame();
    }
}
