namespace Reference.Clients.Kafka;

/// <summary>Reports that a broker supports no version of a request that this side supports. The connection still works,
/// and a new one wouldn't help.</summary>
public sealed class NoCommonVersionException(string message) : IOException(message);
