using System.Net;

namespace Reference.Broker.Connections;

/// <summary>Limits how fast a broker takes new connections, each of which can cost it a handshake and a
/// login.</summary>
internal interface IConnectionRates
{
    /// <summary>Waits until a listener may take a connection that it has accepted. Meanwhile, further ones wait in the
    /// operating system's queue.</summary>
    Task PaceAsync(string? listener);

    /// <summary>Returns whether an address may have one more connection. Beyond its quota, it waits for a
    /// second first.</summary>
    ValueTask<bool> AdmitAsync(IPAddress address);
}
