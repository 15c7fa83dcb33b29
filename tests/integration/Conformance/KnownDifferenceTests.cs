using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Reference.Conformance;
using Reference.Conformance.Kafka;
using Reference.Conformance.ZooKeeper;
using Reference.Hosting;
using Reference.Integration.Clients;
using Reference.Integration.ZooKeeper.Servers;

namespace Reference.Integration.Conformance;

/// <summary>Tests that a known difference accepts exactly Apache's response, and no other wrong response.</summary>
public sealed class KnownDifferenceTests(ITestOutputHelper output)
{
    private const string Wrong = "wrong";

    [Fact, Trait("Tier", "Nightly")]
    public async Task A_known_difference_from_Kafka_excuses_only_the_exact_predicted_response()
    {
        var recording = Recording.Load(Installed.InRepository("tests/integration/Conformance/kafka-4.3.json.gz"));

        await ChangeExcusedAnswersAsync(new KafkaProtocol(), recording.Capabilities, null, recording,
            recording.Conversations.Keys.Select(number => new Script(recording.Seed, number)));
    }

    [InstalledFact(Installed.ApacheZooKeeper), Trait("Tier", "Nightly")]
    public async Task A_known_difference_from_ZooKeeper_excuses_only_the_exact_predicted_response()
    {
        await using var apache = await ApacheZooKeeper.StartAsync(null, "maxSessionTimeout=60000", "forceSync=no");
        var (protocol, theirs) = (new ZooKeeperProtocol(), EndpointAt(apache.Connect));
        var capabilities = await protocol.ProbeAsync(new(theirs, new(1, 0), "conform-", TimeSpan.Zero, null, default));

        await ChangeExcusedAnswersAsync(
            protocol, capabilities, theirs, null, Enumerable.Range(0, 120).Select(number => new Script(1, number)));
    }

    private async Task ChangeExcusedAnswersAsync(
        Protocol protocol, ServerCapabilities capabilities, Endpoint? theirs, Recording? recording,
        IEnumerable<Script> scripts)
    {
        var (cluster, address) = await protocol.StartOursAsync(capabilities);
        await using var started = cluster;
        var pair = new ServerPair(protocol, capabilities, "conform-00000000-", EndpointAt(address))
        {
            Theirs = theirs,
            Recording = recording,
        };
        ConcurrentBag<ScriptResult> trials = [];
        await Parallel.ForEachAsync(scripts, new ParallelOptions { MaxDegreeOfParallelism = 8 },
            async (script, stop) => trials.Add(await pair.TryAsync(script, TimeSpan.Zero, stop)));

        var (answers, changes, missed) = (0, 0, new List<string>());
        foreach (var trial in trials)
            foreach (var excused in trial.Explained.DistinctBy(one => one.Difference.Before.Length))
            {
                var (at, their) = (excused.Difference.Before.Length, excused.Difference.Their);
                var changed = ChangesOf(their.Answer).Where(one => !JsonNode.DeepEquals(one, their.Answer)
                    && !JsonNode.DeepEquals(one, excused.Difference.Our.Answer)).DistinctBy(Exchange.Text).ToList();
                Assert.InRange(changed.Count, 10, int.MaxValue);
                (answers, changes) = (answers + 1, changes + changed.Count);
                missed.AddRange(
                    from answer in changed
                    let transcript = trial.Theirs[..at].Add(their with { Answer = answer })
                    where !ScriptResult.Of(excused.Script, capabilities, trial.Ours, transcript,
                        protocol.KnownDifferences).Unexplained
                        .Any(one => one.Difference.Before.Length == at)
                    select $"{excused.KnownDifference!.Topic}, case {excused.Script}: {Exchange.Text(answer)}");
            }

        output.WriteLine($"{answers} excused answers, {changes} changes, {missed.Count} missed");
        Assert.InRange(answers, 20, int.MaxValue);
        Assert.Empty(missed);
        // The last check needs the recording, whose Kafka version is known to have every difference.
        if (recording is null) return;
        Assert.Empty(
            from trial in trials
            from at in Enumerable.Range(0, trial.Theirs.Length)
            where JsonNode.DeepEquals(trial.Ours[at].Answer, trial.Theirs[at].Answer)
            from wrong in KnownDifference.PredictionsAt(new(capabilities, trial.Ours, at), protocol.KnownDifferences)
                .Skip(1)
            select $"{wrong.KnownDifferences[0].Topic} would excuse what Kafka doesn't answer to "
                + $"{trial.Ours[at].Request}");
    }

    /// <summary>Returns mutations of a response: missing, replaced by an error, or with one part corrupted.</summary>
    private static IEnumerable<JsonNode> ChangesOf(JsonNode answer) =>
    [
        Exchange.Closed, Exchange.TimedOut, Exchange.Never, "malformed answer",
        .. Corrupted(answer as JsonObject ?? []),
    ];

    private static IEnumerable<JsonNode> Corrupted(JsonNode? node)
    {
        switch (node)
        {
            case JsonObject fields:
                foreach (var error in (string[])["CORRUPT_MESSAGE", "POLICY_VIOLATION", "SystemError", "SessionMoved"])
                    yield return Changed(fields, copy => copy[Exchange.Error] = error);
                yield return Changed(fields, copy => copy["Extra"] = Wrong);
                yield return Changed(fields, copy => copy["Entries"] = new JsonArray(Wrong));
                foreach (var (name, value) in fields)
                {
                    if (value is not null) yield return Changed(fields, copy => copy.Remove(name));
                    foreach (var spoilt in Corrupted(value)) yield return Changed(fields, copy => copy[name] = spoilt);
                }
                break;
            case JsonArray items:
                foreach (var (i, item) in items.Index())
                {
                    yield return Changed(items, copy => copy.Insert(i, item!.DeepClone()));
                    // A fetch may lack its last batches.
                    if (i < items.Count - 1) yield return Changed(items, copy => copy.RemoveAt(i));
                    foreach (var spoilt in Corrupted(item)) yield return Changed(items, copy => copy[i] = spoilt);
                }
                break;
            default:
                yield return Wrong;
                yield return $"{node}7";
                break;
        }
    }

    private static T Changed<T>(T node, Action<T> change) where T : JsonNode
    {
        var copy = (T)node.DeepClone();
        change(copy);
        return copy;
    }

    private static Endpoint EndpointAt(string address) =>
        new(TcpNetwork.Instance, "127.0.0.1", new Uri($"tcp://{address}").Port, TimeSpan.FromSeconds(60));
}
