namespace Reference.Wire.Protocol;

/// <summary>Reports that a message is malformed or isn't supported. A broker or client that receives such a message
/// closes the connection.</summary>
public sealed class MalformedRequestException(string reason) : Exception(reason);
