using Reference.Replication.Controllers;

namespace Reference.Wire.Traces;

[AddedInFormat(5, typeof(TopicAssignment),
    nameof(TopicAssignment.Id), nameof(TopicAssignment.Moves), nameof(TopicAssignment.Leftovers))]
[AddedInFormat(5, typeof(MetadataNode), nameof(MetadataNode.CreatedMs))]
[AddedInFormat(5, typeof(DeleteTopics), nameof(DeleteTopics.Ids))]
[AddedInFormat(7, typeof(ControllerSettings), nameof(ControllerSettings.ProbeRoundMs))]
public sealed partial class TraceCodec;
