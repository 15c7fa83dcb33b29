using Reference.Testing;

namespace Reference.Conformance.ZooKeeper;

internal sealed class ZooKeeperProtocol : Protocol
{
    public override string Name => "zookeeper";

    public override string[] Themes { get; } = [.. Enum.GetNames<Theme>().Select(name => name.ToLowerInvariant())];

    public override ImmutableArray<Departure> Departures => ZooKeeperDepartures.All;

    public override Task PingAsync(Endpoint server) => SessionLink.UseAsync(server, link => link.AskAsync(Call.Ping));

    public override Task<Survey> SurveyAsync(Run run) => ZooKeeperSurvey.RunAsync(run.Server, $"/{run.Prefix}probe");

    public override async Task<(TestCluster Cluster, string Address)> StartOursAsync(Survey survey)
    {
        var settings = survey.Settings.Where(one => ZooKeeperSurvey.CopiedSettings.Contains(one.Key)).ToDictionary();
        try
        {
            var cluster = await TestCluster.StartAsync(
                new() { Brokers = 0, EnsembleSettings = settings, Timeout = TimeSpan.FromMinutes(5) });
            return (cluster, cluster.ZooKeeper);
        }
        catch (ArgumentException e) when (settings.Count > 0)
        {
            survey.Notes.Add($"Ours can't copy its settings, and uses the defaults: {e.Message}");
            return await StartOursAsync(survey with { Settings = [] });
        }
    }

    public override Conversation Begin(Run run, Survey survey) => new ZooKeeperConversation(run, survey);

    public override string[] RulesOf(Difference difference) => (difference switch
    {
        { Ours: "MarshallingError" } or { Theirs: "MarshallingError" } or { Api: "Unknown" } => "COORD-WIRE-1",
        { Ours: "InvalidAcl" } or { Theirs: "InvalidAcl" } => "COORD-ACL-2",
        { Field: "Xid" } or { Api: "Ping" } => "COORD-WIRE-2",
        { Api: "SetWatches" or "SetWatches2" } => "COORD-WATCH-3",
        { Api: "Events", Field: Exchange.Error } => "COORD-MOVE-3",
        { Api: "Events" or "AddWatch" } => "COORD-WATCH-1",
        _ when difference.Field.StartsWith("Events", StringComparison.Ordinal) => "COORD-WATCH-1",
        { Api: "CheckWatches" or "RemoveWatches" } => "COORD-WATCH-4",
        { Api: "Connect" } => difference.Sent("Session=") ? "COORD-MOVE-2" : "COORD-SESSION-1",
        { Api: "CloseSession" } => "COORD-SESSION-4",
        { Api: "Expiry" } => "COORD-SESSION-5",
        { Api: "Sync" } => "COORD-SYNC-1",
        { Field: "Path" or "Results.Path" } => "COORD-PREP-5",
        { Api: "Create" or "Create2" or "CreateContainer" } => "COORD-PREP-4",
        { Api: "CreateTtl" } => "COORD-TTL-1 COORD-PREP-4",
        { Api: "Delete" } => "COORD-PREP-6",
        { Api: "DeleteContainer" } => "COORD-PREP-8",
        { Api: "SetData" or "SetAcl" } => "COORD-PREP-7",
        { Api: "Multi" } => "COORD-PREP-3",
        { Api: "Auth" or "WhoAmI" } => "COORD-ACL-3",
        { Api: "GetAcl" } => "COORD-ACL-4",
        _ => "COORD-READ-1",
    }).Split(' ');
}
