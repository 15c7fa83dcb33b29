using System.Reflection;
using Xunit.Sdk;

namespace Reference.Integration.ZooKeeper.Servers;

/// <summary>Runs a test with Apache ZooKeeper. The test is skipped if Apache ZooKeeper isn't installed.</summary>
internal sealed class ApacheAttribute : DataAttribute
{
    public ApacheAttribute() => Skip = ApacheZooKeeper.SkipReason;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[nameof(ApacheZooKeeper)]];
}

/// <summary>Runs a test with an ensemble of three servers from this repository.</summary>
internal sealed class OwnAttribute : DataAttribute
{
    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[nameof(OwnEnsemble)]];
}

/// <summary>Starts the ZooKeeper servers that several tests share. The servers start when the first test needs
/// them.</summary>
[CollectionDefinition(Collection)]
public sealed class Targets : IAsyncLifetime, ICollectionFixture<Targets>
{
    public const string Collection = "ZooKeeper";

    /// <summary>The time limit of one test, in milliseconds. Without a limit, a test that hangs would block the other
    /// tests.</summary>
    internal const int LimitMs = 120_000;

    private readonly Dictionary<string, IServers> _started = [];
    private int _roots;

    /// <summary>Returns the path of a znode that no other test uses.</summary>
    internal string NewRoot() => $"/test-{Interlocked.Increment(ref _roots)}";

    internal async Task<IServers> GetAsync(string target)
    {
        if (_started.TryGetValue(target, out var servers)) return servers;
        return _started[target] = target == nameof(OwnEnsemble)
            ? await OwnEnsemble.StartAsync()
            : await ApacheZooKeeper.StartAsync();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var servers in _started.Values) await servers.DisposeAsync();
    }
}
