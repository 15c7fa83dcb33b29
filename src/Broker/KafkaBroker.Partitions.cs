using Reference.Broker.Partitions;

namespace Reference.Broker;

public sealed partial class KafkaBroker
{
    partial void RoutePartitions(RequestDispatch dispatch) =>
        dispatch.Route(new PartitionRequests(_partitions!), PartitionRequests.Keys);
}
