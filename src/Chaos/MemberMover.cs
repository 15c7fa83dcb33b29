using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Chaos;

/// <summary>Simulates an operator who keeps sending reconfigs that make random servers voters, observers or
/// non-members.</summary>
/// <param name="addresses">The servers' quorum addresses, beginning with server 1.</param>
/// <param name="minVoters">The smallest number of voters that can survive the run's faults.</param>
internal sealed class MemberMover(IReadOnlyList<string> addresses, int minVoters, int maxPauseMs, int seed)
{
    private readonly Random _random = new(seed);
    private long _version;

    /// <summary>The superuser's name and password. A real cluster needs one that others can't guess.</summary>
    public string Credentials { get; init; } = "super:simulated";

    public string SuperDigest => Coordination.Access.Authenticate("digest",
        Coordination.Blob.Of(Encoding.UTF8.GetBytes(Credentials)), "")!.Id;

    public int Acknowledged { get; private set; }

    public async Task RunAsync(ClusterAccess access, Checker checker, CancellationToken stop)
    {
        while (await access.Clock.TryDelay(_random.Next(maxPauseMs), stop))
        {
            await using var client = access.NewZooKeeperClient();
            try
            {
                await client.AddAuthAsync("digest", Encoding.UTF8.GetBytes(Credentials));
                await client.SyncAsync("/");
                if ((await client.GetDataAsync(Coordination.Paths.Config)).Stat.Mzxid < _version)
                    checker.Report(ProblemKind.BrokenInvariant, $"the acknowledged members {_version:x} are gone");
                // The second reconfig is sent at once, so it usually arrives while the first is in progress.
                foreach (var change in (Task[])[ChangeAsync(client), ChangeAsync(client)]) await change;
            }
            catch (ZooKeeperException e) when (IsExpected(e))
            {
                // The next session finds out what has happened.
            }
        }
    }

    private async Task ChangeAsync(ZooKeeperClient client)
    {
        var servers = addresses.Select((address, i) => $"server.{i + 1}={address}").ToArray();
        _random.Shuffle(servers);
        var voters = _random.Next(minVoters, servers.Length + 1);
        var observers = servers[voters..].Where(_ => _random.Next(2) == 0).Select(line => line + ":observer");
        try
        {
            _version = (await client.ReconfigAsync([], [], [.. servers[..voters], .. observers])).Stat.Mzxid;
            Acknowledged++;
        }
        catch (ZooKeeperException e) when (IsExpected(e))
        {
            // A refused reconfig is fine. The run only checks that it does no harm.
        }
    }

    private static bool IsExpected(ZooKeeperException e) => e.IsOutcomeUnknown || e.Error
        is ZooKeeperError.SessionExpired or ZooKeeperError.ReconfigInProgress or ZooKeeperError.NewConfigNoQuorum;
}
