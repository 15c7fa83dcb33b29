using Reference.Zab;

namespace Reference.Specifications.Ensembles;

/// <summary>Checks that the ensemble recovers once the faults stop. During this check, the simulation fires a timer
/// only when the servers have no other work to do.</summary>
internal sealed partial class EnsembleWorld
{
    private const string Recovered = "the ensemble recovers";

    private const int MaxEventsToRecover = 5000;

    private static readonly Requirement Recovery = new("ZAB-LIVE-1",
        "after faults stop, all servers serve in one epoch, may vote, and apply every transaction in their logs");

    private long _nowMs;

    private bool IsHealthy =>
        Models.All(model => model.Term.ServesClients && model.Disk.MayVote && model.Applied == model.Log.Last)
        && Models.DistinctBy(model => (model.Term.Epoch, model.Applied)).Count() == 1;

    private void Recover()
    {
        Note(() => "no faults happen until the ensemble has recovered");
        for (var events = 0; events < MaxEventsToRecover && Broken is null; events++)
        {
            if (PendingWork().ToList() is [_, ..] work) Take(Dice.AnyIn(work));
            else if (IsHealthy) break;
            else FireNextAlarm();
        }
        Report(Recovery.Check(IsHealthy, () => string.Join("; ", _servers.Select(Describe))));
        Reach(Recovered);
    }

    private static string Describe(CheckedServer server) => $"server {server.Model.Self}: {server.State}";

    private void FireNextAlarm()
    {
        var alarms = from server in _servers from set in server.Alarms select (server.Model.Self, set.Alarm, set.DueMs);
        (var id, var alarm, _nowMs) = alarms.MinBy(set => set.DueMs);
        Give(id, new AlarmFired(alarm));
    }
}
