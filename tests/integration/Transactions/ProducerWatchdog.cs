using System.Diagnostics;
using System.Text.Json;
using Confluent.Kafka;

namespace Reference.Integration.Transactions;

/// <summary>Kills the process if its producer has an unfinished transaction, but neither sends requests nor waits for
/// any.</summary>
/// <remarks>librdkafka 2.16 looks for a group's new coordinator only when one of its connections changes state, and
/// ignores the timeout of SendOffsetsToTransaction meanwhile. If the old coordinator has left the metadata, no such
/// change may come. A broker that holds a request, or refuses it again and again, doesn't trigger the watchdog, so it
/// still fails the test.</remarks>
internal sealed class ProducerWatchdog
{
    public const string Verdict = "The client is stuck in a transaction, with no request under way.";

    private const int ReportEveryMs = 500, SilentReportsAllowed = 10;

    private long _sent;
    private int _silentReports;

    /// <summary>Returns a builder whose producer is watched, through librdkafka's statistics.</summary>
    public static ProducerBuilder<TKey, TValue> Builder<TKey, TValue>(ProducerConfig config)
    {
        var watchdog = new ProducerWatchdog();
        config.StatisticsIntervalMs = ReportEveryMs;
        return new ProducerBuilder<TKey, TValue>(config).SetStatisticsHandler((_, json) => watchdog.OnReport(json));
    }

    private static bool IsInTransaction(JsonElement report) =>
        report.TryGetProperty("eos", out var eos)
        && eos.GetProperty("txn_state").GetString() is not ("Init" or "WaitPID" or "ReadyNotAcked" or "Ready");

    private static bool AwaitsBroker(JsonElement report) => report.GetProperty("brokers").EnumerateObject()
        .Any(broker => broker.Value.GetProperty("waitresp_cnt").GetInt32() > 0);

    private void OnReport(string json)
    {
        using var document = JsonDocument.Parse(json);
        var report = document.RootElement;
        var sent = report.GetProperty("tx").GetInt64();
        var isSilent = sent == _sent && IsInTransaction(report) && !AwaitsBroker(report);
        (_sent, _silentReports) = (sent, isSilent ? _silentReports + 1 : 0);
        if (_silentReports <= SilentReportsAllowed) return;

        Console.Error.WriteLine(Verdict);
        Process.GetCurrentProcess().Kill();
    }
}
