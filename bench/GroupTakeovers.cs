using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Reference.Clients.Kafka;
using Reference.Commands;
using Reference.Wire.Messages;

namespace Reference.Bench;

/// <summary>Kills one of a group's three members, and measures how long it takes until the other two members read all
/// partitions.</summary>
public static class GroupTakeovers
{
    private const string Topic = "group";
    private const int Partitions = 6;
    private const int SessionMs = 6000;

    /// <summary>Kills members of the group, one after the other, and replaces each killed member by a new
    /// one.</summary>
    public static async Task<int> RunAsync(string? dir, int count)
    {
        var folder = dir ?? Directory.CreateTempSubdirectory("reference-groups-").FullName;
        var cluster = LocalCluster.OnFreePorts(folder);
        List<Member> members = [];
        try
        {
            cluster.Start();
            await ClusterProbe.WaitUntilServing(cluster, CancellationToken.None);
            using var client = ClusterProbe.Client(cluster.Bootstrap, "groups");
            await new AdminClient(client).CreateTopicsAsync(
                new CreatableTopic { Name = Topic, PartitionCount = Partitions, ReplicationFactor = 3 });
            using var stop = new CancellationTokenSource();
            var producing = Produce(client, stop.Token);
            List<double> times = [];
            for (var i = 0; i < count; i++)
            {
                while (members.Count < 3) members.Add(new(cluster.Bootstrap));
                while (!members.TrueForAll(m => m.Reads(within: 300).Count == Partitions / 3)) await Task.Delay(20);
                await Task.Delay(Random.Shared.Next(1000));      // the kill may come at any time between two heartbeats
                var victim = members[0];
                var orphaned = victim.Reads(within: 300);
                members.RemoveAt(0);
                var clock = Stopwatch.StartNew();
                victim.Kill();
                while (!orphaned.IsSubsetOf(members.SelectMany(m => m.Reads(within: 100)).ToHashSet()))
                    await Task.Delay(5);
                times.Add(clock.Elapsed.TotalMilliseconds);
            }
            await stop.CancelAsync();
            await producing;
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"kill -9 of one of three members, until the others read its partitions "
                + $"(session.timeout.ms={SessionMs}): {string.Join(", ", times.Select(t => $"{t:F0}"))} ms; "
                + $"median {times.Order().ElementAt(count / 2):F0} ms, at most {times.Max():F0} ms"));
            return 0;
        }
        finally
        {
            foreach (var member in members) member.Kill();
            await cluster.DisposeAsync();
            if (dir is null) Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Sends a record to each partition every 20 ms.</summary>
    private static async Task Produce(ClusterClient client, CancellationToken stop)
    {
        using var producer = new Producer(client, new());
        while (!stop.IsCancellationRequested)
        {
            for (var p = 0; p < Partitions; p++) await producer.PostAsync(Topic, null, [1], null, p);
            await Task.Delay(20, CancellationToken.None);
        }
        await producer.FlushAsync();
    }

    /// <summary>A process that runs the command <c>consume --group</c>.</summary>
    private sealed class Member
    {
        private readonly Process _process;
        private readonly ConcurrentDictionary<int, long> _read = [];

        public Member(string bootstrap)
        {
            IEnumerable<string> arguments =
            [
                typeof(ConsumeCommand).Assembly.Location, "consume",
                "--bootstrap-server", bootstrap, "--topic", Topic, "--group", "bench", "--print-offset",
                "--consumer-property", $"session.timeout.ms={SessionMs}",
            ];
            _process = Process.Start(new ProcessStartInfo("dotnet", arguments)
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            _process.OutputDataReceived += (_, line) =>
            {
                var firstColumn = line.Data?.Split('\t')[0];
                if (int.TryParse(firstColumn, NumberStyles.None, CultureInfo.InvariantCulture, out var partition))
                    _read[partition] = Environment.TickCount64;
            };
            _process.BeginOutputReadLine();
            _process.BeginErrorReadLine();
        }

        /// <summary>Returns the partitions from which this consumer has recently read a record. The argument says how
        /// many milliseconds to look back.</summary>
        public HashSet<int> Reads(int within) =>
            [.. _read.Where(r => Environment.TickCount64 - r.Value < within).Select(r => r.Key)];

        public void Kill()
        {
            _process.Kill();
            _process.WaitForExit();
            _process.Dispose();
        }
    }
}
