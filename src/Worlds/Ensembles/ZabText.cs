using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Provides short display names for ZAB's messages, disk writes and server states.</summary>
internal static class ZabText
{
    public static string Of(Message message) => message switch
    {
        Notification { Vote.IsBlank: true } => "VOTE for nobody",
        Notification { Standing: Standing.Looking } m => $"VOTE for {m.Vote.Candidate}",
        Notification { Standing: Standing.Leading } => "“I lead”",
        Notification { Standing: Standing.Following } m => $"“I follow {m.Vote.Candidate}”",
        Notification => "“I can't vote”",
        CEpoch => "CEPOCH",
        AckEpoch => "ACKEPOCH",
        Diff => "DIFF",
        Trunc m => m.To == Zxid.Zero ? "TRUNC all" : $"TRUNC after {m.To}",
        Snap m => $"SNAP {m.Zxid}",
        NewLeader => "NEWLEADER",
        AckNewLeader => "ACK",
        Propose m => $"PROPOSE {m.Zxid}",
        UpToDate => "UPTODATE",
        _ => $"{message}",
    };

    public static string Of(Write write) => write switch
    {
        AcceptEpoch w => Promise(w.Epoch),
        EnterEpoch w => Epoch(w.Epoch),
        Append w => $"{w.Zxid}",
        Truncate => "a deletion",
        InstallSnapshot w => Snapshot(w.Zxid),
        AdoptFounders => "the first voters",
        _ => "its right to vote",
    };

    public static string Of(IEnumerable<Write> writes) => Words.List(writes.Select(Of));

    public static string Of(History history) => Words.List(Entries(history), "no transaction");

    public static string Epoch(int epoch) => $"epoch {epoch}";

    public static string Promise(int epoch) => $"promise {epoch}";

    public static string Applied(Zxid zxid) => $"applied {zxid}";

    /// <summary>Returns the texts that show a server's history to the user: one for the snapshot, if there is one, and
    /// then one for each transaction.</summary>
    public static IEnumerable<string> Entries(History history)
    {
        var entries = history.Entries.Select(e => $"{e.Zxid}");
        return history.Base == Zxid.Zero ? entries : entries.Prepend(Snapshot(history.Base));
    }

    public static string UpTo(Zxid last) => last == Zxid.Zero ? "no transaction" : $"the transactions up to {last}";

    /// <summary>Formats a list of servers as text, such as "no server", "server 1" or "servers 1 and 2".</summary>
    public static string Servers(IEnumerable<NodeId> servers) => servers.ToArray() switch
    {
        [] => "no server",
        [var one] => $"server {one}",
        var all => $"servers {Words.List(all)}",
    };

    /// <summary>Describes a server's current activity, as a phrase to display after the server's name.</summary>
    public static string Status(NodeState? state) => state switch
    {
        null => "is down",
        { IsEstablished: true } => $"leads epoch {state.Epoch}",
        { Leading.CatchUp: not null } => "catches up",
        { Leading: not null } => "is elected",
        { Following.Stage: >= FollowerStage.Entered } => $"follows server {state.Vote.Candidate}",
        { Following: not null } => $"joins server {state.Vote.Candidate}",
        { Vote.IsBlank: true } => "reaches no quorum",
        { HasVote: true, Vote.Candidate.Value: > 0 } => $"votes for server {state.Vote.Candidate}",
        _ => "has no leader",
    };

    /// <summary>Describes what a server does when the given timer fires.</summary>
    public static string Of(Alarm alarm) => alarm switch
    {
        Alarm.ElectionResend => "repeats its vote",
        Alarm.ElectionSettles => "stops waiting for votes",
        Alarm.Discovery => "times out in discovery",
        Alarm.Synchronization => "times out while syncing",
        Alarm.Heartbeat => "pings its followers",
        Alarm.QuorumCheck => "counts its live followers",
        Alarm.Backoff => "stops backing off",
        _ => "gives up on its leader",
    };

    /// <summary>Describes what a server is waiting for while the given timer runs.</summary>
    public static string Purpose(Alarm alarm) => alarm switch
    {
        Alarm.ElectionResend => "repeating its vote",
        Alarm.ElectionSettles => "late votes",
        Alarm.Discovery => "discovery",
        Alarm.Synchronization => "synchronization",
        Alarm.Heartbeat => "heartbeats",
        Alarm.QuorumCheck => "counting followers",
        Alarm.Backoff => "backing off",
        _ => "a silent leader",
    };

    /// <summary>Describes everything that is on a server's disk.</summary>
    public static string Describe(Durable disk) => disk == Durable.New || disk == Durable.Empty
        ? "nothing"
        : $"promised epoch {disk.AcceptedEpoch}, entered epoch {disk.CurrentEpoch}, history {Describe(disk.History)}";

    public static string Describe(History history) => string.Join(", ", Entries(history).DefaultIfEmpty("empty"));

    private static string Snapshot(Zxid zxid) => $"snapshot {zxid}";
}
