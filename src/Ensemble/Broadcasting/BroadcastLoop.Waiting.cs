using System.Globalization;
using Microsoft.Extensions.Logging;
using Reference.Ensemble.Storage;
using Reference.Zab;

namespace Reference.Ensemble.Broadcasting;

/// <summary>This part of the event loop tells the operator why the ensemble has no leader.</summary>
internal sealed partial class BroadcastLoop
{
    private const int FirstWarningTicks = 5, NextWarningTicks = 30;

    private long? _nextWarningMs;

    /// <summary>Logs why the ensemble has no leader, and what the operator can do. The first message comes after 5
    /// ticks without a leader, and further messages follow every 30 ticks. The setting <c>tickTime</c> contains the
    /// length of a tick.</summary>
    private void LogWhyThereIsNoLeader()
    {
        var now = _clock.NowMs;
        _nextWarningMs ??= now + (long)FirstWarningTicks * _settings.TickTime;
        if (now < _nextWarningMs) return;
        _nextWarningMs = now + (long)NextWarningTicks * _settings.TickTime;
        var members = Rules.MembersOf(State);
        var counted = members.Voters.Union(members.Former).Where(members.Counts);
        _logger.LogWarning("there is no leader: {Servers}. {Advice}",
            string.Join("; ", counted.Select(id => DescribeServer(State, id))), AdviceFor(State, members));
    }

    private string DescribeServer(NodeState s, NodeId id)
    {
        if (id.Value == _settings.MyId && s.IsStalled) return $"server {id} (this one) waits for its disk";
        if (id.Value == _settings.MyId && s.Durable.IsRestored) return $"server {id} (this one) has a restored folder";
        if (id.Value == _settings.MyId)
            return $"server {id} (this one) {DescribeVote(s.HasVote, s.Durable.AcceptedEpoch > 0)}";
        if (_foreign.ContainsKey(id)) return $"server {id} belongs to another ensemble";
        if (!s.Ballots.TryGetValue(id, out var ballot))
            return s.Connected.Contains(id) && _files.GetValueOrDefault(id)?.HasServersOf(Rules.Configured) == false
                ? $"server {id} has other server.N lines"
                : _origins.GetValueOrDefault(id) is { IsBlank: true } ? $"server {id} has an empty data folder"
                : $"server {id} doesn't respond";
        return $"server {id} {DescribeVote(ballot.Standing != Standing.Joining, ballot.HasAcceptedEpoch)}"
            + (ballot is { Standing: Standing.Joining, HasAcceptedEpoch: true }
                ? ", or waits for its disk, or has a restored folder"
                : "");
    }

    private static string DescribeVote(bool hasVote, bool hasAcceptedEpoch) =>
        hasVote ? "has a vote"
        : hasAcceptedEpoch ? "lost data and has no vote yet"
        : "has an empty data folder and no vote yet";

    private string AdviceFor(NodeState s, MemberConfig members)
    {
        var self = Rules.Settings.Self;
        var voters = s.Ballots.Where(b => b.Value.Standing != Standing.Joining).Select(b => b.Key);
        var majority = (members.Voters.Count / 2 + 1).ToString(CultureInfo.InvariantCulture);
        if (_foreign.Values.FirstOrDefault() is { } other)
            return $"Start the servers that don't respond. Also, {other.Refusal}";
        if (members.IsJoint) return $"The change {members} needs a majority of both the old and the new voters";
        if (members.Observers.Contains(self))
            return "This server is an observer. It needs a link to a leader, which must list it";
        if (!members.Counts(self))
            return "This server is no member. If the members have moved, give it a new folder and their lines";
        if (s.IsStalled) return "The others elect one without this server if they are a majority";
        if (s.Ballots.Values.FirstOrDefault(b => b.Standing == Standing.Following) is { } news)
            return $"Others follow server {news.Vote.Candidate}: check the network between it and this server";
        if (s.Durable.IsRestored && !members.Voters.Remove(self).IsSubsetOf(s.Connected))
            return "A restored server votes only while all voters run, because any of them may have later writes: "
                + "start those that don't respond. If the data of one is gone for good, start it with an empty folder";
        if (members.HasQuorum(s.HasVote ? voters.Append(self) : voters))
            return "The servers with a vote are electing one";
        var withPast = s.Ballots.Where(b => b.Value.HasAcceptedEpoch).Select(b => b.Key).ToList();
        if (s.Durable.AcceptedEpoch == 0 && withPast.Count > 0 && !withPast.Exists(members.Counts))
            return $"Server {string.Join(" and ", withPast)} is no voter but has data, so empty voters begin no new "
                + "ensemble. Start the voters with their data. To begin anew without any data, stop all servers and "
                + $"move their data folders aside, also that of server {string.Join(" and ", withPast)}";
        if (!s.Durable.HasPast && withPast.Count == 0)
            return $"Start all servers. If this ensemble is new and one of them can't run yet, create an empty file "
                + $"'{StorageNames.Initialize}' in the data folders of {majority} others and restart these servers";
        if (members.Voters.Count == 1 && s.Durable.History.Last == Zxid.Zero)
            return $"Stop this server, move its folder '{StorageNames.Folder}' aside, and put only a backup's files "
                + "snapshot.* and log.* into a new one. Without them, it begins anew with no data";
        var unlisted = members.Voters.All(Rules.Configured.Has) ? ""
            : ", even if the server.N lines no longer list them, since only a majority can remove a voter";
        if (s.Durable.AcceptedEpoch > 0) withPast.Add(self);
        var withData = string.Join(" and ", withPast.Order());
        var blank = _origins.SetItem(self, _origin).Where(o => o.Value is { IsBlank: true }).Select(o => o.Key);
        var leftover = withData != "" && members.HasQuorum(blank)
            ? $". But if the ensemble is meant to be new, move the data folder of server {withData} aside"
            : "";
        return $"It takes {majority} servers with a vote: start those that don't respond{unlisted}. If their data is "
            + $"gone for good, stop all servers, copy the folder '{StorageNames.Folder}' of the server with the newest "
            + "data to the others in the place of theirs, and start all servers. With dataLogDir, do the same with the "
            + $"files {StorageNames.LogPrefix}* there. Data that only the lost folders contained is then lost"
            + leftover;
    }
}
