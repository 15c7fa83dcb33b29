using Reference.Checking;
using Reference.Labs.Judging;
using Reference.Worlds.Catalog;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Step = Reference.Kernel.Step<Reference.Zab.NodeState, Reference.Zab.Effect>;

namespace Reference.Labs;

/// <summary>The lab <c>heartbeats</c>: how a leader and its followers notice that they have lost each other.</summary>
public interface IHeartbeats : ISolution
{
    /// <summary>Returns the periods of the timers, given how late a message may be and how soon a failure must be
    /// noticed. All are in ticks.</summary>
    Timers ChooseTimers(int delay, int deadline);

    /// <summary>Returns whether a message restarts a follower's timeout.</summary>
    bool RestartsTimeout(int sender, int leader, bool isPing);

    /// <summary>Returns whether a leader goes on, given the followers that it has heard since its last check, and those
    /// whose connections are open.</summary>
    bool StaysLeader(int heard, int connected, int servers);
}

/// <summary>How often a leader pings, how often it checks its followers, and how long they bear its silence.</summary>
public readonly record struct Timers(int PingEvery, int CheckEvery, int FollowerTimeout);

internal sealed class HeartbeatsLab(PeerSettings settings, IHeartbeats solution, Asker asker)
    : LabPeer(settings, asker)
{
    public static Trials Of(IHeartbeats solution) => (examiner, checks) =>
    {
        Peer Core(PeerSettings settings) => new HeartbeatsLab(settings, solution, new(examiner, settings.Self.Value));
        var searches = new EnsembleSearches(Core, checks);
        return
        [
            Timed(2, delay: 0, deadline: 10, pauses: 1),
            Timed(2, delay: 1, deadline: 16, pauses: 1),
            Timed(3, delay: 1, deadline: 16, pauses: 2, runs: 20),
            Timed(4, delay: 0, deadline: 10, pauses: 2, runs: 40),
            Timed(5, delay: 0, deadline: 10, pauses: 2, runs: 40),
            Timed(5, delay: 0, deadline: 10, pauses: 1, runs: 40, crashes: 2),
            searches.Walk(3, runs: 20),
        ];

        Trial Timed(int servers, int delay, int deadline, int pauses, int runs = 0, int crashes = 0)
        {
            var about = $"{servers} servers, delay {delay}, deadline {deadline}, {Words.Count(pauses, "pause")}"
                + (crashes > 0 ? $", {crashes} crashes" : "");
            var missed = (TimedZab world) => Missed(world, deadline);
            return runs == 0 ? Trial.Explore(about, servers, Start, missed, IsBeside)
                : Trial.Walk(about, servers, Start, missed, runs, steps: 100 * servers, IsBeside);

            TimedZab Start()
            {
                var (ping, check, timeout) = new Asker(examiner, 1).Ask($"ChooseTimers({delay}, {deadline})",
                    () => solution.ChooseTimers(delay, deadline),
                    t => new[] { t.PingEvery, t.CheckEvery, t.FollowerTimeout }.All(ticks => ticks is > 0 and <= 1000),
                    "each period must lie between 1 and 1000");
                var setup = new TimedSetup(deadline, deadline, delay, DiskTicks: 0, pauses, LongestPause: deadline + 2)
                    .With(Alarm.Heartbeat, ping).With(Alarm.QuorumCheck, check).With(Alarm.LeaderSilent, timeout);
                return LivenessWorlds.Timed3(Core, servers, crashes, breaks: 0, proposals: 0, setup, checks);
            }
        }
    };

    protected override bool IsServingUnder(NodeState s, NodeId from) => false;

    protected override Step OnReceived(NodeState s, NodeId from, Message message)
    {
        var step = base.OnReceived(s, from, message);
        if (step is not { Ignored: null, State.Following.Stage: FollowerStage.Serving }) return step;
        var (leader, isPing) = (s.Vote.Candidate.Value, message is Ping);
        return message is UpToDate || Asker.Ask($"RestartsTimeout({from}, {leader}, {Examiner.Text(isPing)})",
            () => solution.RestartsTimeout(from.Value, leader, isPing))
            ? step.Then(new SetAlarm(Alarm.LeaderSilent))
            : step;
    }

    protected override Step OnQuorumCheck(NodeState s)
    {
        if (s is not { IsEstablished: true, Leading: { } term }) return base.OnQuorumCheck(s);
        var (heard, connected) = (term.Learners.Count(l => l.WasHeardFrom), term.Learners.Length);
        if (!Asker.Ask($"StaysLeader({heard}, {connected}, {Members.Count})",
            () => solution.StaysLeader(heard, connected, Members.Count))) return Leave(s, "its check has failed");

        term = term with { Learners = [.. term.Learners.Select(l => l with { WasHeardFrom = false })] };
        return new(s with { Leading = term }, [new SetAlarm(Alarm.QuorumCheck)]);
    }

    /// <summary>A fault never ends, and a run does once nobody serves, since elections aren't the subject.</summary>
    private static bool IsBeside(TimedZab world, Move move) =>
        (TimedZab.Kinds[move.Kind], move.Detail) is ("!pause", 0) or ("goes on" or "restart", _)
        || !world.Ensemble.Servers.Where((_, i) => !world.Clocks[i].IsPaused)
            .Any(server => server.State?.Phase == Phase.Broadcast);

    /// <summary>The world's own limits follow from the timers, so they can't tell whether those are right.</summary>
    private static Broken? Missed(TimedZab world, int deadline)
    {
        var isHealthy = world.Pauses == world.Setup.Pauses && world.Ensemble.Servers.All(one => one.State is not null);
        foreach (var (i, s) in world.Ensemble.Servers.Select(server => server.State).Index())
        {
            if (s is null) continue;
            if (s.Phase != Phase.Broadcast && isHealthy)
                return new(Timeliness.HealthyLeadersAndFollowersStay.Rule, "without a fault, nobody gives up",
                    $"server {i + 1} begins an election");
            if (world.Clocks[i].NoQuorumFor > deadline)
                return new(Timeliness.LeadersWithoutAQuorumStepDown.Rule, "a leader without a quorum soon steps down",
                    $"server {i + 1} has led without one for more than {deadline} ticks");
            if (s.Following?.Stage == FollowerStage.Serving
                && world.DownFor[(s.Vote.Candidate.Value - 1) * world.Clocks.Length + i] > deadline)
                return new(Timeliness.FollowersLeaveADeadLeader.Rule, "a follower leaves a silent leader in time",
                    $"server {i + 1} has followed one for more than {deadline} ticks");
        }
        return null;
    }
}
