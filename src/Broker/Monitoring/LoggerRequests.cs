using System.Globalization;
using Microsoft.Extensions.Logging;
using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Monitoring;

/// <summary>Shows and changes the levels of this broker's loggers until it stops (KIP-412).</summary>
/// <param name="brokerId">The name of the only resource.</param>
/// <param name="levels">The loggers.</param>
internal sealed class LoggerRequests(int brokerId, LogLevels levels)
{
    private const sbyte LoggerType = 8, FromLogger = 6, Set = 0, Delete = 1;

    /// <summary>Kafka's names, in the order of <see cref="LogLevel"/>.</summary>
    private static readonly string[] Names = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];

    public async Task<DescribeConfigsResponse> DescribeAsync(DescribeConfigsRequest request, ConfigDescription others)
    {
        var asked = request.Resources.ToLookup(r => r.Type == LoggerType);
        request.Resources = [.. asked[false]];
        var described = await others.DescribeAsync(request).ConfigureAwait(false);
        described.Results = [.. described.Results, .. asked[true].Select(Describe)];
        return described;
    }

    public async Task<IncrementalAlterConfigsResponse> AlterAsync(
        IncrementalAlterConfigsRequest request, Caller caller, ConfigAlteration others)
    {
        var changed = request.Resources.ToLookup(r => r.Type == LoggerType);
        request.Resources = [.. changed[false]];
        var altered = await others.ApplyAsync(request).ConfigureAwait(false);
        altered.Results = [.. altered.Results, .. changed[true].Select(r => Alter(r, request.ValidateOnly, caller))];
        return altered;
    }

    private DescribeConfigsResult Describe(ConfigResource resource)
    {
        var result = new DescribeConfigsResult { Type = LoggerType, Name = resource.Name };
        if (RefuseBroker(resource.Name) is { } refusal) (result.Error, result.ErrorMessage) = refusal;
        else
            result.Configs = [.. levels.All().Where(l => resource.Keys is null or [] || resource.Keys.Contains(l.Key))
                .Select(l => new DescribedConfig { Name = l.Key, Value = Names[(int)l.Value], Source = FromLogger })];
        return result;
    }

    /// <summary>Makes all of the changes, or none.</summary>
    private AlterConfigsResult Alter(ChangedResource resource, bool validateOnly, Caller caller)
    {
        var result = new AlterConfigsResult { Type = LoggerType, Name = resource.Name };
        var refused = RefuseBroker(resource.Name) ?? resource.Configs.Select(Refuse).FirstOrDefault(r => r is not null);
        if (refused is null && resource.Configs.DistinctBy(c => c.Name).Count() < resource.Configs.Length)
            refused = (ErrorCode.InvalidRequest, "A request may name each logger only once.");
        if (refused is { } refusal) (result.Error, result.ErrorMessage) = refusal;
        else if (!validateOnly)
            foreach (var change in resource.Configs)
                levels.Set(change.Name, change.Operation == Set ? (LogLevel)Array.IndexOf(Names, change.Value) : null,
                    caller.Principal);
        return result;
    }

    private (ErrorCode, string?)? RefuseBroker(string name) => name == brokerId.ToString(CultureInfo.InvariantCulture)
        ? null
        : (ErrorCode.InvalidRequest, $"Broker {brokerId} has only its own loggers. Name them by its id.");

    private (ErrorCode, string?)? Refuse(ChangedConfig change) => change switch
    {
        { Operation: not (Set or Delete) } => (ErrorCode.InvalidRequest, "A level can only be set or deleted."),
        _ when !levels.All().ContainsKey(change.Name) => (ErrorCode.InvalidConfig,
            $"No logger is named {Properties.Shown(change.Name)}. These are: {string.Join(", ", levels.All().Keys)}."),
        { Operation: Delete, Name: LogLevels.Root } => (ErrorCode.InvalidRequest, "The root must keep a level."),
        { Operation: Set } when !Names.Contains(change.Value) =>
            (ErrorCode.InvalidConfig, $"A level is one of {string.Join(", ", Names)}."),
        _ => null,
    };
}
