using System.Collections.Concurrent;
using System.Diagnostics.Tracing;
using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Testing;

namespace Reference.Precompile;

/// <summary>Runs clusters, and notes which methods .NET compiles for them. To precompile every generic method that the
/// servers could reach would take several times as long.</summary>
internal sealed class Rehearsal : EventListener
{
    private const EventKeywords Jit = (EventKeywords)0x10;
    private const int MethodLoadVerbose = 143;
    private const uint DynamicMethod = 1;
    private const string Topic = "rehearsal";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    private readonly ConcurrentQueue<nint> _compiled = [];
    private readonly TaskCompletionSource _heardAll = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async Task<Profile> RunAsync()
    {
        using var rehearsal = new Rehearsal();
        try
        {
            await UseBrokersAsync().WaitAsync(Patience);
            await RestartEnsembleAsync().WaitAsync(Patience);
            MarkEnd();
            await rehearsal._heardAll.Task.WaitAsync(Patience);
        }
        catch (Exception error) when (Environment.GetEnvironmentVariable("ContinuousIntegrationBuild") != "true")
        {
            // A sandbox may forbid sockets. The packages are still right, but not good enough for a release.
            Console.WriteLine($"Less code is precompiled, because a cluster didn't run: {error.Message}");
        }
        var methods = rehearsal._compiled.ToArray().Distinct()
            .Select(id => MethodBase.GetMethodFromHandle(RuntimeMethodHandle.FromIntPtr(id), default))
            .OfType<MethodBase>().Where(method => method.DeclaringType is not null).ToList();
        return new(methods, [.. methods.TakeWhile(method => method.Name != nameof(MarkFirstRecord))]);
    }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "Microsoft-Windows-DotNETRuntime") EnableEvents(eventSource, EventLevel.Verbose, Jit);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.EventId != MethodLoadVerbose) return;
        if (eventData.Payload is not [ulong id, _, _, _, uint token, uint flags, _, string name, ..]) return;
        if (token != 0 && (flags & DynamicMethod) == 0) _compiled.Enqueue((nint)id);
        if (name == nameof(MarkEnd)) _heardAll.TrySetResult();
    }

    private static async Task UseBrokersAsync()
    {
        await using var cluster = await TestCluster.StartAsync(new() { Timeout = Patience });
        await cluster.CreateTopicAsync(Topic, partitions: 3);
        var broker = IPEndPoint.Parse(cluster.Broker(1).Address);
        using var client =
            new ClusterClient(TcpNetwork.Instance, SystemClock.Instance, [($"{broker.Address}", broker.Port)], Topic);
        using var producer = new Producer(client, new());
        await producer.SendAsync(Topic, null, "first"u8.ToArray());
        MarkFirstRecord();
        await cluster.KillLeaderAsync(Topic);
    }

    private static async Task RestartEnsembleAsync()
    {
        await using var cluster = await TestCluster.StartAsync(
            new() { Brokers = 1, EnsembleServers = 3, EnsembleSettings = { ["snapCount"] = "9" }, Timeout = Patience });
        var leader = await cluster.EnsembleLeaderAsync();
        leader.Kill();
        await leader.RestartAsync();
    }

    // The events come late but in order, so these methods mark places among them by being compiled.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void MarkFirstRecord() { }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void MarkEnd() { }
}
