using System.Collections.Concurrent;
using System.Diagnostics;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Ensemble;

/// <summary>Runs examples/Counter as three processes.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class ReplicatedCounterTests(ITestOutputHelper output) : IDisposable
{
    private const int Kills = 10, IncrementsBetweenKills = 120;

    private readonly TemporaryFolder _folder = new();
    private readonly int _firstPort = LocalCluster.FreePorts(3);
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(2));
    private readonly Dictionary<int, Server> _servers = [];
    private readonly ConcurrentBag<long> _acknowledged = [];
    private int _unknown;
    private volatile bool _isAdding = true;

    [Fact]
    public void The_example_has_fewer_than_100_lines() =>
        Assert.InRange(File.ReadLines(Installed.InRepository("examples/Counter/Program.cs")).Count(), 1, 99);

    [Fact]
    public async Task No_acknowledged_increment_is_lost_when_leaders_and_followers_are_killed()
    {
        for (var id = 1; id <= 3; id++) _servers[id] = Start(id);
        var adders = _servers.ToDictionary(server => server.Key, server => AddAsync(server.Value));

        for (var kill = 0; kill < Kills; kill++)
        {
            var leader = await LeaderAfterMoreIncrementsAsync();
            int[] victims = kill == Kills - 1 ? [1, 2, 3] : kill % 3 == 2 ? [leader % 3 + 1] : [leader];
            foreach (var id in victims) _servers[id].Process.Kill();
            foreach (var id in victims)
            {
                await adders[id];
                _servers[id].Dispose();
                adders[id] = AddAsync(_servers[id] = Start(id));
            }
        }
        await LeaderAfterMoreIncrementsAsync();
        _isAdding = false;
        await Task.WhenAll(adders.Values);

        var values = await Task.WhenAll(_servers.Values.Select(server => NumberAsync(server, "get")));
        output.WriteLine($"{_acknowledged.Count} acknowledged, {_unknown} unknown, and the counter is {values[0]}");
        // After a lost increment, the counter would reach an acknowledged value again, or end below it.
        Assert.Distinct(_acknowledged);
        Assert.InRange(Assert.Single(values.Distinct()), _acknowledged.Max(), _acknowledged.Count + _unknown);
        Assert.All(_servers.Keys,
            id => Assert.NotEmpty(Directory.GetFiles(_folder.At($"{id}/version-2"), "snapshot.*")));
    }

    public void Dispose()
    {
        foreach (var server in _servers.Values) server.Dispose();
        _patience.Dispose();
        _folder.Dispose();
    }

    private Server Start(int id)
    {
        var bin = Path.GetRelativePath(Installed.InRepository("tests/integration"), AppContext.BaseDirectory);
        string[] arguments =
        [
            Path.Combine(Installed.InRepository("examples/Counter"), bin, "Counter.dll"), $"{id}", _folder.At($"{id}"),
            .. Enumerable.Range(_firstPort, 3).Select(port => $"127.0.0.1:{port}"),
        ];
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        return new(Process.Start(start)!, _patience.Token);
    }

    /// <summary>Adds 1 again and again, until the process is killed.</summary>
    private async Task AddAsync(Server server)
    {
        while (_isAdding)
        {
            var answer = await server.AskAsync("1");
            if (long.TryParse(answer, out var value)) _acknowledged.Add(value);
            else if (answer is null || answer.StartsWith("unknown")) Interlocked.Increment(ref _unknown);
            if (answer is null) return;
        }
    }

    private async Task<int> LeaderAfterMoreIncrementsAsync()
    {
        var goal = _acknowledged.Count + IncrementsBetweenKills;
        foreach (var server in _servers.Values) await NumberAsync(server, "get");
        while (_acknowledged.Count < goal) await NumberAsync(_servers[1], "get");
        return (int)await NumberAsync(_servers[1], "leader");
    }

    private static async Task<long> NumberAsync(Server server, string question)
    {
        while (true)
        {
            var answer = await server.AskAsync(question);
            Assert.True(answer is not null, "a server has ended although nobody killed it");
            if (long.TryParse(answer, out var number)) return number;
        }
    }

    private sealed class Server(Process process, CancellationToken patience) : IDisposable
    {
        private readonly SemaphoreSlim _turn = new(1);

        public Process Process => process;

        /// <summary>Types a line and returns the answer, or null if the process has ended.</summary>
        public async Task<string?> AskAsync(string line)
        {
            await _turn.WaitAsync(patience);
            try
            {
                await process.StandardInput.WriteLineAsync(line);
                return await process.StandardOutput.ReadLineAsync(patience);
            }
            catch (IOException)
            {
                return null;
            }
            finally
            {
                _turn.Release();
            }
        }

        public void Dispose()
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
    }
}
