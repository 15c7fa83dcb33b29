using System.Text;
using Reference.Clients.ZooKeeper;
using Reference.Hosting;

namespace Reference.Chaos;

/// <summary>An operator who keeps making the ensemble's servers voters, observers or no members at all.</summary>
/// <param name="addresses">Where each server listens for the others, from server 1 on.</param>
/// <param name="minVoters">The fewest voters that survive the run's faults.</param>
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
                // The second change is sent at once, and so usually meets the first.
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
            // Refused or not, it must do no harm.
        }
    }

    private static bool IsExpected(ZooKeeperException e) => e.IsOutcomeUnknown || e.Error
        is ZooKeeperError.SessionExpired or ZooKeeperError.ReconfigInProgress or ZooKeeperError.NewConfigNoQuorum;
}
