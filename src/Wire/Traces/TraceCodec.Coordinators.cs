using Reference.Replication.Groups;

namespace Reference.Wire.Traces;

[AddedInFormat(5, typeof(SyncRequested), nameof(SyncRequested.ProtocolType), nameof(SyncRequested.Protocol))]
[AddedInFormat(5, typeof(OffsetsRequested), nameof(OffsetsRequested.RequiresStable))]
public sealed partial class TraceCodec;
