using Reference.Clients.Kafka;
using Reference.Deterministic.Scheduling;
using Reference.Replication.Groups;

namespace Reference.Deterministic.Runs;

/// <summary>Simulates restores from backups, and the manual deletion of log segments.</summary>
internal sealed partial class RecoveryDrill
{
    private const int RareSnapCount = 300;

    private async Task RestoreColdBackupAsync()
    {
        await StopAsync(run.Servers, "takes a backup");
        var backup = await BackUpAsync();
        Start(run.Servers);
        await RestoreAllAsync(backup, [backup]);
    }

    private async Task RestoreHotBackupAsync()
    {
        var backup = await BackUpAsync();
        await RestoreAllAsync(backup, [backup]);
    }

    private async Task RestoreDifferentAgesAsync()
    {
        var older = await BackUpAsync();
        await AgeBackupAsync();
        Backup[] both = [older, await BackUpAsync()];
        await RestoreAllAsync(Random.Any(both), both);
    }

    /// <summary>Restores only the ensemble's data, whose ISRs name a broker that has since missed records. In half of
    /// the runs, the operator marks the brokers' directories as restored.</summary>
    private async Task RestoreMetadataAsync()
    {
        var (backup, marks) = (await BackUpAsync(), Random.Next(2) == 0);
        await AgeBackupAsync();
        ServerMachine[] behind = [Operator.Shuffled(run.Brokers)[0]];
        await StopAsync(behind, "leaves it down");
        await WriteAsync();
        await RestoreAsync(backup, []);
        foreach (var server in behind) server.Outages--;
        foreach (var folder in marks ? run.Brokers.SelectMany(broker => broker.LogDirs) : [])
            folder.Open(Broker.Storage.RestoredFolder.Mark, create: true).Dispose();
        _clients.Start();
        await StartInTurnAsync(run.Servers);
        await AcceptLossesAsync();
    }

    private async Task RestoreAllAsync(Backup ofMetadata, Backup[] ofRecords)
    {
        await AgeBackupAsync();
        await RestoreAsync(ofMetadata, ofRecords);
        _clients.Start();
        await StartInTurnAsync(run.Servers);
        await AcceptLossesAsync();
    }

    /// <summary>Stops all servers and clients, and restores the servers' files from backups.</summary>
    /// <param name="ofRecords">The backups of partition logs, of which each broker gets a random one. If there are
    /// none, the brokers keep their logs.</param>
    private async Task RestoreAsync(Backup ofMetadata, Backup[] ofRecords)
    {
        await StopAsync(run.Servers, "restores it");
        await _clients.StopAsync();
        // Sometimes restore only snapshots and transaction logs, as ZooKeeper's backup instructions say.
        if (run.EnsembleServers is [{ IsNode: false } lone] && Random.Next(2) == 0)
            ofMetadata.Exclude(lone, path => !SimulatedOperator.LogOrSnapshot().IsMatch(path));
        foreach (var server in run.Servers)
            Backup.Restore(server, ofRecords is [] ? null : Random.Any(ofRecords), ofMetadata);
        _clients.ForgetSince(ofMetadata.BeganUs, kind => kind == WriteKind.Znode);
        if (ofRecords is [var oldest, ..]) _clients.ForgetSince(oldest.BeganUs, kind => kind != WriteKind.Znode);
    }

    /// <summary>
    /// Deletes the oldest log segments of some brokers. If one replica still has all remaining records, the cluster
    /// must serve them all. Otherwise it need only serve those from the highest log start offset on.
    /// </summary>
    private async Task RemoveSegmentsAsync()
    {
        var brokers = Operator.Shuffled(run.Brokers)[Random.Any(0, 0, 1, 2)..];
        await StopAsync(brokers, "removes its oldest segments");
        foreach (var (topic, partition) in OwnPartitions)
        {
            foreach (var disk in brokers.Select(broker => broker.Disk))
            {
                var segments = new Watching.StoredLog(disk, new(topic, partition)).Segments;
                foreach (var (_, path) in segments.Take(Random.Next(segments.Count)))
                    foreach (var file in disk.Files.Where(file => Path.ChangeExtension(file, "log") == path).ToList())
                        disk.Delete(file);
            }
            var left = new ReplicaFiles(run.Brokers, new(topic, partition));
            var start = left.HasObviousLeader ? left.Starts.Min() : left.Starts.Max();
            _clients.Acknowledged.RemoveAll(write => write.Partition == partition && write.Offset < start);
        }
        await StartInTurnAsync(brokers);
        await AcceptLossesAsync();
    }

    /// <summary>Takes a backup of all servers. Sometimes a server restarts during the copy.</summary>
    private async Task<Backup> BackUpAsync()
    {
        // The manual says to copy the file logEnd first. Do so only if the transaction log may roll during the backup,
        // since the order doesn't matter otherwise.
        var backup = Backup.TakeAsync(
            Operator.Shuffled(run.Servers), Random, isLogEndFirst: run.Plan.Mix!.SnapCount < RareSnapCount);
        if (Random.Next(3) == 0)
        {
            ServerMachine[] restarting = [Operator.Shuffled(run.Servers)[0]];
            await PauseAsync();
            await StopAsync(restarting, "restarts it");
            Start(restarting);
        }
        return await backup;
    }

    /// <summary>
    /// Makes a backup out of date, through more writes and restarts that change leaders, producer ids and ISRs.
    /// </summary>
    private async Task AgeBackupAsync()
    {
        await WriteAsync();
        foreach (var server in Operator.Shuffled(run.Servers).Take(Random.Next(4)))
        {
            await StopAsync([server], "restarts it");
            await PauseAsync();
            Start([server]);
            await WriteAsync();
        }
    }

    /// <summary>Waits for a healthy cluster, and runs unclean elections for leaderless partitions as the manual
    /// prescribes. It skips the partitions for which the controller should find a leader by itself.</summary>
    private Task AcceptLossesAsync() => Operator.UntilAsync(async () =>
    {
        // An observer's backup may be later than the voters', and the operator gives up what it has set aside.
        foreach (var disk in run.EnsembleServers.Select(server => server.Disk))
            foreach (var file in disk.Files.Where(path => path.Contains("/lost.", StringComparison.Ordinal)).ToList())
                if (!file.EndsWith(".tmp", StringComparison.Ordinal)) disk.Delete(file);
        // Check twice: at first, brokers may serve the restored metadata, which shows no problem.
        var before = await FindProblemAsync();
        await Process.Running.Sleep(1_000_000);
        if ((await FindProblemAsync() ?? before) is not { } problem) return null;
        if (HasBrokers && run.Servers.All(server => server.IsReady)) await TryAskAsync(ElectAsync);
        return problem;

        async Task ElectAsync(AdminClient admin)
        {
            TopicPartition[] leaderless =
            [
                .. from topic in (await admin.MetadataAsync()).Topics
                   from partition in topic.Partitions
                   where partition.LeaderId < 0 && !(topic.Name == RecoveryDrillClients.Name
                       && new ReplicaFiles(run.Brokers, new(topic.Name, partition.Index)).HasObviousLeader)
                   select new TopicPartition(topic.Name, partition.Index),
            ];
            if (leaderless is []) return;
            run.Log(Plan.Clients, LogLine.OfFault, $"the operator accepts losses in {string.Join(", ", leaderless)}");
            await admin.ElectAsync(leaderless, isUnclean: true);
        }
    });
}
