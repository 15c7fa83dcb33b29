using System.Runtime.InteropServices.JavaScript;
using System.Text.Json;
using Reference.Page.Interop;
using Reference.Worlds.Live;

namespace Reference.Page.Live;

/// <summary>Polls the web server for the state of the cluster, five times a second.</summary>
public sealed class LiveFeed : IDisposable
{
    public const int PauseMs = 200;

    private const int MostFailures = 5;

    private TaskCompletionSource _choiceChanged = new();
    private string _partition = "";

    /// <summary>The latest report about the cluster, or null if none has arrived.</summary>
    public LiveReport? Report { get; private set; }

    public List<LoadPoint> Load { get; } = [];

    public List<ClusterEvent> Events { get; } = [];

    /// <summary>The past time that the user has selected, or null if the web page shows the cluster's current
    /// state.</summary>
    public long? AtMs { get; private set; }

    /// <summary>Whether the web page has stopped polling the cluster's status, for example because no cluster is
    /// running.</summary>
    public bool HasEnded { get; private set; }

    public async Task RunAsync(Action changed)
    {
        for (var failures = 0; !HasEnded;)
        {
            _choiceChanged = new(TaskCreationOptions.RunContinuationsAsynchronously);
            var pause = Task.Delay(PauseMs);
            var report = await AskAsync();
            failures = report is null ? failures + 1 : 0;
            if (report is not null) Add(report);
            else if (Report is null || failures == MostFailures) HasEnded = true;
            changed();
            await Task.WhenAny(pause, _choiceChanged.Task);
        }
    }

    public void GoTo(long? atMs)
    {
        AtMs = atMs;
        _choiceChanged.TrySetResult();
    }

    public void Choose(string partition)
    {
        _partition = partition;
        _choiceChanged.TrySetResult();
    }

    /// <summary>Formats a timestamp as its age, such as "12 s ago".</summary>
    public string Ago(long atMs) => $"{(Report!.NewestMs - atMs) / 1000} s ago";

    /// <summary>Converts a timestamp into a position on the timeline, from 0 (oldest) to 100 (newest).</summary>
    public double PercentOf(long atMs) =>
        Math.Round(100 - 100.0 * (Report!.NewestMs - atMs) / Math.Max(1, Report.NewestMs - Report.OldestMs), 2);

    /// <inheritdoc/>
    public void Dispose() => HasEnded = true;

    private async Task<LiveReport?> AskAsync()
    {
        try
        {
            var url = $"live/state?at={AtMs}&partition={Uri.EscapeDataString(_partition)}&known={Report?.NewestMs}";
            return LiveReport.Parse(await Browser.Fetch(url, "GET"));
        }
        catch (Exception e) when (e is JSException or JsonException)
        {
            return null;
        }
    }

    private void Add(LiveReport report)
    {
        Report = report;
        Load.AddRange(report.Load);
        Load.RemoveAll(point => point.AtMs < report.OldestMs);
        Events.AddRange(report.Events);
        Events.RemoveAll(e => e.AtMs < report.OldestMs);
    }
}
