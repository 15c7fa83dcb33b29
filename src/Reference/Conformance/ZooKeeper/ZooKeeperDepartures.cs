using System.Text.Json.Nodes;
using static Reference.Conformance.Difference;
using static Reference.Conformance.ZooKeeper.ZooKeeperConversation;

namespace Reference.Conformance.ZooKeeper;

/// <summary>The rows of spec/departures.md that a conversation can meet.</summary>
internal static class ZooKeeperDepartures
{
    public static readonly ImmutableArray<Departure> All =
    [
        new("COORD-WATCH-1", "zxids of events", d => d is { Field: "Events.Zxid", Theirs: "-1" }),
        new("COORD-PATH-1", "UTF-8", d => d.Field is "Path" or "Events.Path"
            && d.Ours.EndsWith(@"\ude00", StringComparison.Ordinal)
            && d.Theirs.EndsWith(@"\ufffd", StringComparison.Ordinal)),
        new("COORD-WATCH-4", "checking watches", d =>
            d is { Api: "CheckWatches", Ours: "NoWatcher", Theirs: NoError } && d.Sent(Overlap)
            || d is { Api: "CheckWatches" or "RemoveWatches", Theirs: "MarshallingError" }
            && (d.Sent("Type=4") || d.Sent("Type=5"))),
        new("COORD-WATCH-3", "restored watches", d => d is { Api: "SetWatches" or "SetWatches2", Field: "Events" }
            && EventsOf(d.Their).Count > EventsOf(d.Our).Count
            && UnequalPaths(d).All(path => d.Before.Any(one => MayLock(one, path))),
            ChangesState: true),
        new("COORD-WATCH-1", "two watches on a path", FollowsOverlap, ChangesState: true),
        new("COORD-READ-1", "exists", d => d is { Api: "Exists", Ours: "NoAuth", Theirs: NoError }),
        new("COORD-PREP-3", "create2 in a multi", d => d.Sent("Create2") && d
            is { Field: "Results.Type", Ours: "Create2", Theirs: "Create" }
            or { Field: "Results.Stat", Theirs: "null" }),
        new("COORD-PREP-3", "flags in a multi", d => d is { Api: "Multi", Theirs: "MarshallingError" }
            && (d.Sent("Flags=7") || d.Sent("Flags=-1") || d.Sent("Flags=256"))),
        new("COORD-PREP-8", "containers", d => d is { Api: "DeleteContainer" } and ({ Theirs: "BadArguments" }
            or { Ours: "NoAuth" or "BadVersion", Theirs: NoError or "NotEmpty" or "BadVersion" })),
        new("COORD-ACL-5", "IPv6", d => RefusesAcl(d) && d.Sent("ip:2001:")),
        new("COORD-ACL-2", "schemes", d => RefusesAcl(d) && (d.Sent("sasl:") || d.Sent("x509:"))),
        new("COORD-MOVE-2", "new timeouts", d =>
            d is { Api: "Connect", Field: "TimeOut" } && d.Sent("Session=") && d.Sent("TimeOut=")),
        new("COORD-MOVE-2", "wrong passwords", d =>
            IsDisconnected(d) && d.Sent("old connection") && Has(LastRequest(d), "Password=")),
        new("COORD-WIRE-1", "unknown requests", d => d is { Api: "Unknown", Field: "Zxid", Theirs: "-1" }
            || IsDisconnected(d) && LastRequest(d).Api == "Unknown"),
        new("COORD-WIRE-1", "protocol version", d =>
            d is { Api: "Connect", Ours: ConnectionLoss, Theirs: NoError } && d.Sent("ProtocolVersion=")),
        new("COORD-WIRE-1", "null", d => d switch
        {
            { Api: "SetAcl" or "SetWatches", Theirs: "MarshallingError" } => d.Sent(":null:") || d.Sent("Exist=null"),
            { Api: "Multi", Theirs: "MarshallingError" } => d.Sent("Acl=null"),
            { Api: "Auth", Ours: NoError, Theirs: "AuthFailed" } => d.Sent("digest Credentials=null"),
            { Api: "Sync", Ours: "MarshallingError", Theirs: NoError } => d.Sent("Sync null"),
            _ => false,
        }),
    ];

    private static bool Has(Exchange one, string text) => one.Request.Contains(text, StringComparison.Ordinal);

    private static bool Names(Exchange exchange, string path) => Has(exchange, $"{path} ") || Has(exchange, $"{path}]");

    /// <summary>Whether a request gives the znode another ACL than the open one. A creation names a sequential znode
    /// without its number.</summary>
    private static bool MayLock(Exchange one, string path) =>
        Has(one, Acls.Cleaner) && (Names(one, path) || Names(one, path.TrimEnd([.. "0123456789"])));

    private static Exchange LastRequest(Difference d) => d.Before.Last(one => one.Kind != ExchangeKind.Arrival);

    private static bool IsDisconnected(Difference d) =>
        d.Our.IsWaiting && d.Their.Answer is JsonObject answer && $"{answer[Exchange.Error]}" == ConnectionLoss;

    private static bool RefusesAcl(Difference d) =>
        d.IsOfError && Exchange.Text(d.Their.Answer).Contains("InvalidAcl", StringComparison.Ordinal);

    private static List<(string Path, string Type)> EventsOf(Exchange exchange) =>
    [
        .. from one in (exchange.Answer as JsonObject)?["Events"] as JsonArray ?? []
           select ($"{one["Path"]}", $"{one["Type"]}"),
    ];

    /// <summary>Returns the paths about which the servers have sent different events.</summary>
    private static List<string> UnequalPaths(Difference d)
    {
        var (ours, theirs) = (EventsOf(d.Our).ToLookup(one => one.Path), EventsOf(d.Their).ToLookup(one => one.Path));
        return [.. ours.Concat(theirs).Select(one => one.Key).Where(path => !ours[path].SequenceEqual(theirs[path]))];
    }

    /// <summary>Whether the difference is about a path on or above which this client's watches have overlapped.
    /// </summary>
    private static bool FollowsOverlap(Difference d)
    {
        var overlaps = d.Before.Append(d.Our).Where(one =>
            one.Request[0] == d.Our.Request[0] && one.Api != "CheckWatches" && Has(one, Overlap)).ToList();
        var paths = d is { Ours: "NoWatcher", Theirs: NoError } or { Ours: NoError, Theirs: "NoWatcher" }
            ? [d.Our.Request.Split(' ')[2]]
            : d.Their.IsLost ? [] : UnequalPaths(d);
        return paths is not [] && paths.All(IsCovered);

        bool IsCovered(string path) =>
            path != "/" && (overlaps.Exists(one => Names(one, path)) || IsCovered(Coordination.Paths.Parent(path)));
    }
}
