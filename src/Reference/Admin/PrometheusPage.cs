using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using Metric = Reference.Hosting.Monitoring.Metric;
using Sample = Reference.Hosting.Monitoring.Sample;

namespace Reference.Admin;

/// <summary>Sends metrics to Prometheus with the exporter of OpenTelemetry.</summary>
/// <remarks>Each request gets its own meter and provider. A provider reserves memory for a fixed number of label
/// combinations, but partitions and groups come and go. A provider that all requests share would waste memory in a
/// small cluster, and drop values in a large one.</remarks>
public static class PrometheusPage
{
    private static readonly IServiceProvider NoServices = new ServiceCollection().BuildServiceProvider();
    private static long _requests;

    public static async Task WriteAsync(HttpContext context, IEnumerable<Metric> metrics)
    {
        using var meter = new Meter($"reference.{Interlocked.Increment(ref _requests)}");
        var sizes = new Dictionary<string, int>();
        foreach (var metric in metrics.GroupBy(m => m.Name))
        {
            var values = metric.SelectMany(m => m.Samples).Select(Measure).ToList();
            sizes[metric.Key] = Math.Max(1, values.Count);
            if (metric.Key.EndsWith("_total", StringComparison.Ordinal))
                meter.CreateObservableCounter(metric.Key, () => values, description: metric.First().Help);
            else meter.CreateObservableGauge(metric.Key, () => values, description: metric.First().Help);
        }

        using var provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(meter.Name)
            .AddView(instrument => new MetricStreamConfiguration { CardinalityLimit = sizes[instrument.Name] })
            .AddPrometheusExporter(options => options.ScopeInfoEnabled = options.TargetInfoEnabled = false)
            .Build();
        var export = new ApplicationBuilder(NoServices)
            .UseOpenTelemetryPrometheusScrapingEndpoint(provider, _ => true, null, null, null).Build();
        await export(context);
    }

    private static Measurement<double> Measure(Sample sample) =>
        new(sample.Value, sample.Labels.Select(l => new KeyValuePair<string, object?>(l.Name, l.Value.ToString())));
}
