using System.Text.Json.Nodes;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble;

/// <summary>Describes the state of an ensemble server as JSON, for the page <c>/state</c> of the admin port.</summary>
public static class StateJson
{
    public static JsonObject Of(int id, NodeState broadcast, ServerState service) => new()
    {
        ["kind"] = "ensemble",
        ["id"] = id,
        ["broadcast"] = Of(broadcast),
        ["service"] = Of(service),
    };

    public static JsonObject Of(NodeState s) => new()
    {
        ["phase"] = s.Phase.ToString(),
        ["standing"] = s.Standing.ToString(),
        ["leader"] = s.Leader?.Value,
        ["electionRound"] = s.Round,
        ["votesFor"] = s.Vote.IsBlank ? -1 : s.Vote.Candidate.Value,
        ["hasVote"] = s.HasVote,
        ["acceptedEpoch"] = s.Durable.AcceptedEpoch,
        ["currentEpoch"] = s.Durable.CurrentEpoch,
        ["lastZxid"] = Hex(s.LastZxid.Value),
        ["syncedEpoch"] = s.SyncedCurrentEpoch,
        ["syncedZxid"] = Hex(LastSynced(s).Value),
        ["epochEnds"] = s.Durable.History.EpochEnds().ToJson(end => Hex(end.Value)),
        ["committedZxid"] = Hex(s.Committed.Value),
        ["deliveredZxid"] = Hex(s.Delivered.Value),
        ["writesInFlight"] = s.Outstanding.Writes.Count,
        ["connected"] = s.Connected.ToJson(peer => peer.Value),
        ["followerStage"] = s.Following?.Stage.ToString(),
        ["followers"] = s.Leading?.Learners.ToJson(follower => new JsonObject
        {
            ["id"] = follower.Id.Value,
            ["stage"] = follower.Stage.ToString(),
            ["acknowledgedZxid"] = Hex(follower.Position.Value),
        }),
    };

    private static JsonObject Of(ServerState s) => new()
    {
        ["role"] = s.Role.ToString(),
        ["epoch"] = s.Epoch,
        ["lastZxid"] = Hex(s.Committed.LastZxid),
        ["znodes"] = s.Committed.Tree.Count,
        ["ephemerals"] = s.Committed.Tree.EphemeralCount,
        ["watches"] = s.Watches.Count,
        ["connections"] = s.Connections.Count,
        ["requestsInFlight"] = s.OutstandingCount,
        ["sessions"] = s.Committed.Sessions.ToJson(session => new JsonObject
        {
            ["id"] = Hex(session.Key.Value),
            ["timeoutMs"] = session.Value.TimeoutMs,
            ["connectedHere"] = s.Attached.ContainsKey(session.Key),
        }),
    };

    /// <summary>Returns the zxid of the newest transaction that is known to be on the server's disk.</summary>
    private static Zxid LastSynced(NodeState s) =>
        s.Outstanding.Writes.FirstOrDefault(write => write is Append or InstallSnapshot) switch
        {
            null => s.LastZxid,
            Append first when s.Durable.History.IndexAfter(new(first.Zxid.Value - 1)) is var before =>
                before == 0 ? s.Durable.History.Base : s.Durable.History.Entries[before - 1].Zxid,
            _ => Zxid.Zero,
        };

    /// <summary>Writes a 64-bit number as text, because JavaScript would round such a large number.</summary>
    private static string Hex(long number) => $"0x{number:x}";
}
