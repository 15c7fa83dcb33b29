using Reference.Coordination;

namespace Reference.Wire.Traces;

[AddedInFormat(5, typeof(AuthRequest), nameof(AuthRequest.Outcome))]
[AddedInFormat(5, typeof(ConnectRequested), nameof(ConnectRequested.Certified),
    nameof(ConnectRequested.SessionBits))]
public sealed partial class TraceCodec;
