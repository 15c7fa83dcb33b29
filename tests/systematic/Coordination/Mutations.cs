using Reference.Coordination;
using Reference.Worlds.Services;
using Reference.Worlds.Zoo;

namespace Reference.Systematic.Coordination;

/// <summary>Each test injects a deliberate bug into one protocol rule. An invariant must be violated with the bug, and
/// must hold without it.</summary>
public class MutationTests
{
    /// <summary>A test case that consists of a server with a deliberate bug, the invariant that the bug violates, and a
    /// run that shows the violation.</summary>
    private sealed record Mutation(string Invariant, Func<Settings, Server> Make, Action<SmallService> Run);

    private static readonly SortedDictionary<string, Mutation> All = new()
    {
        ["C8 SessionClockSurvivesLeader"] = new("COORD-INV-14", s => new SessionClockSurvivesLeader(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            service.NowMs += 900;
            client.Send(new PingRequest());
            service.Elect(2);
            service.NowMs += 10;
            service.Fire(Alarm.Heartbeat, 2);
        }),
        ["C9 SessionRevivedAfterClose"] = new("COORD-INV-1", s => new SessionRevivedAfterClose(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Send(Requests.Create("/e", CreateMode.Ephemeral));
            service.NowMs += 2_000;
            service.Fire(Alarm.Heartbeat, 1);
            service.DeliverAll();
        }),
        ["C10 EphemeralOutlivesSession"] = new("COORD-INV-10", s => new EphemeralOutlivesSession(s), service =>
        {
            var gone = new SmallClient(service).Connect(2);
            gone.Create("/e", CreateMode.Ephemeral);
            service.NowMs += 2_000;
            var other = new SmallClient(service).Connect(3);
            service.Fire(Alarm.Heartbeat, 1);
            other.Call(Requests.Create("/a"));
        }),
        ["C11 WatchLostOnMove"] = new("COORD-INV-15", s => new WatchLostOnMove(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Create("/a");
            client.Call(new GetDataRequest("/a", true));
            service.Take(2, new ConnectionClosed(client.Connection));
            new SmallClient(service).Connect(1).Call(Requests.Set("/a", "x"));
            client.Connect(3).Call(Requests.SetWatches(client.LastZxid, data: ["/a"]));
        }),
        ["C12 ReadsGoBack"] = new("COORD-INV-12", s => new ReadsGoBack(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            service.Elect(2, cutOff: 1);
            client.Connect(3).Create("/a");
            if (client.BeginConnect(1).IsOpen) client.Send(new GetDataRequest("/a", false));
        }),
        ["C13 SequenceFromChildren"] = new("COORD-INV-11", s => new SequenceFromChildren(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Call(new DeleteRequest(client.Create("/s-", CreateMode.PersistentSequential), -1));
            client.Create("/s-", CreateMode.PersistentSequential);
        }),
        ["C14 MultiHalfApplied"] = new("COORD-INV-6", s => new MultiHalfApplied(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Send(Requests.Multi(Requests.Create("/a"), new CheckRequest("/b", -1)));
            client.Send(Requests.Create("/a"));
            service.Deliver(2, 1);
            service.Deliver(2, 1);
            service.DeliverAll();
        }),
        ["C15 VersionCheckAtApply"] = new("COORD-INV-7", s => new VersionCheckAtApply(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Create("/a");
            client.Send(Requests.Set("/a", "x", 0));
            client.Send(Requests.Set("/a", "y", 0));
            service.Deliver(2, 1);
            service.Deliver(2, 1);
            service.DeliverAll();
        }),
        ["C16 SnapshotReplaysTwice"] = new("COORD-INV-10", s => new SnapshotReplaysTwice(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Call(new DeleteRequest(client.Create("/s-", CreateMode.PersistentSequential), -1));
            service.Restart(3, replayed: 2);
            client.Create("/s-", CreateMode.PersistentSequential);
        }),
        ["ReadOvertakesWrite"] = new("COORD-INV-13", s => new ReadOvertakesWrite(s), service =>
        {
            var client = new SmallClient(service).Connect(2);
            client.Send(Requests.Create("/a"));
            client.Send(new GetDataRequest("/a", false));
        }),
    };

    public static TheoryData<string> Names => [.. All.Keys];

    [Theory, MemberData(nameof(Names))]
    public void A_wrong_rule_breaks_its_invariant(string name)
    {
        var mutation = All[name];
        var service = new SmallService(make: mutation.Make, only: mutation.Invariant).Elect(1);
        mutation.Run(service);
        Assert.StartsWith(mutation.Invariant + ":", service.Broken, StringComparison.Ordinal);
    }

    [Theory, MemberData(nameof(Names))]
    public void The_correct_rule_breaks_no_invariant_in_the_same_run(string name)
    {
        var service = new SmallService().Elect(1);
        All[name].Run(service);
        service.AssertInvariants();
    }

    private sealed class ReadOvertakesWrite(Settings settings) : Server(settings)
    {
        protected override bool MustWait(Connection c) => false;
    }
}
