using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how the controller responds to a broker that announces a planned stop.</summary>
internal sealed partial class ControllerModel
{
    private static readonly Requirement Shutdowns = new("CTRL-SHUTDOWN-1",
        "when its partitions have been handed over, a stopping broker learns which partitions it still leads");

    private BrokerSet _stopping = [];
    private ImmutableArray<ControlledShutdown> _shutdowns = [];

    private void Accept(ControlledShutdown request)
    {
        var id = request.Broker;
        if (!IsActive) AnswerShutdown(request, ErrorCode.NotController);
        else if (Find(id)?.Znode.Epoch != request.BrokerEpoch) AnswerShutdown(request, ErrorCode.StaleBrokerEpoch);
        else
        {
            (_stopping, _shutdowns) = (_stopping.Add(id), _shutdowns.Add(request));
            var outOfSync = PartitionsOn(id).Where(p => p.State?.Isr.Contains(id) == false && !IsDeleting(p));
            foreach (var p in outOfSync) QueueStop(id, p, delete: false);
        }
    }

    /// <summary>Specifies when the controller answers a broker that wants to shut down. The controller first reads and
    /// writes the states of the broker's partitions in ZooKeeper, and must answer as soon as it has finished. It is
    /// allowed to answer earlier in one case: all that remains is to read partitions that are being created or
    /// deleted.</summary>
    private void RequireShutdownAnswers()
    {
        foreach (var request in _shutdowns)
        {
            var busy = PartitionsOn(request.Broker).Where(p => !p.IsIdle).ToList();
            if (busy.Any(p => p.Writing is not null || (p.State is not null && !IsDeleting(p)))) continue;
            if (busy.Count > 0 && !_actual.OfType<AnswerShutdown>().Any(a => a.Call == request.Call)) continue;

            var led = _partitions.Where(p => p.State?.Leader == request.Broker && !IsDeleting(p));
            AnswerShutdown(request, ErrorCode.None, led.Select(p => p.Id));
        }
    }

    private void AnswerShutdown(ControlledShutdown request, ErrorCode error, params IEnumerable<PartitionId> stillLed)
    {
        _required.Add(Shutdowns, new AnswerShutdown(request.Call, error, [.. stillLed]));
        _shutdowns = _shutdowns.Remove(request);
    }
}
