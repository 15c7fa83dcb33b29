using System.Buffers.Binary;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Wire.Jute;
using Reference.Wire.Messages;

namespace Reference.Systematic.Manual;

/// <summary>Lists the requests that the servers answer, and those of Apache's that they lack.</summary>
internal static class RequestTables
{
    /// <summary>What a broker of Kafka 3.9 with ZooKeeper serves: the message definitions of Apache Kafka that name
    /// the listener <c>zkBroker</c>. Five more come from Kafka 4.</summary>
    private static readonly (string Purpose, string Requests)[] OfKafka =
    [
        ("records", "Produce Fetch ListOffsets Metadata ApiVersions InitProducerId OffsetForLeaderEpoch"),
        ("consumer groups", "OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat LeaveGroup SyncGroup "
            + "DescribeGroups ListGroups DeleteGroups OffsetDelete ConsumerGroupHeartbeat ConsumerGroupDescribe"),
        ("topics and settings", "CreateTopics DeleteTopics DeleteRecords CreatePartitions DescribeConfigs "
            + "AlterConfigs IncrementalAlterConfigs DescribeCluster DescribeProducers UpdateFeatures "
            + "ListConfigResources DescribeTopicPartitions DescribeQuorum"),
        ("transactions", "AddPartitionsToTxn AddOffsetsToTxn EndTxn WriteTxnMarkers TxnOffsetCommit "
            + "DescribeTransactions ListTransactions"),
        ("moving partitions", "AlterPartitionReassignments ListPartitionReassignments ElectLeaders "
            + "AlterReplicaLogDirs DescribeLogDirs"),
        ("security and quotas", "SaslHandshake SaslAuthenticate DescribeAcls CreateAcls DeleteAcls "
            + "CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken "
            + "DescribeUserScramCredentials AlterUserScramCredentials DescribeClientQuotas AlterClientQuotas"),
        ("between brokers", "LeaderAndIsr StopReplica UpdateMetadata ControlledShutdown AlterPartition "
            + "AllocateProducerIds Envelope"),
    ];

    /// <summary>Why brokers leave requests out.</summary>
    private static readonly (string Requests, string Reason)[] Reasons =
    [
        ("Envelope", "It forwards requests to a controller of KRaft."),
        ("CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken",
            "Delegation tokens stand in for Kerberos, which we lack. OAUTHBEARER has short-lived tokens too."),
    ];

    public static string Kafka()
    {
        var served = Apis.All.ToDictionary(api => $"{api.Key}",
            api => api.First == api.Last ? $"{api.First}" : $"{api.First}–{api.Last}");
        var groups = OfKafka.Select(group => (group.Purpose, Names: group.Requests.Split(' '))).ToList();
        if (served.Keys.Except(groups.SelectMany(group => group.Names)).FirstOrDefault() is { } unlisted)
            throw new InvalidOperationException($"add {unlisted} to {nameof(RequestTables)}");
        var missing = groups.SelectMany(group => group.Names).Except(served.Keys);
        var unexplained = missing.Except(Reasons.SelectMany(row => row.Requests.Split(' '))).ToList();
        if (unexplained.Count > 0)
            throw new InvalidOperationException($"give the reason for {List(unexplained)} in {nameof(RequestTables)}");
        return $"Brokers serve {served.Count} of {groups.Sum(group => group.Names.Length)} request types: those of "
            + "Kafka 3.9 with ZooKeeper, and five more of Kafka 4.\n\n" + GeneratedPart.Table(
            [
                ["purpose", "served, with versions"],
                .. groups.Where(group => group.Names.Any(served.ContainsKey)).Select(group => new[]
                {
                    group.Purpose,
                    List(group.Names.Where(served.ContainsKey).Select(name => $"{name} {served[name]}")),
                }),
            ]).TrimEnd() + "\n\nThe requests between brokers begin with the versions that carry the epochs by which a "
            + "broker\nrefuses late commands.\n\n" + GeneratedPart.Table(
                [["missing", "why"], .. Reasons.Select(row => new[] { List(row.Requests.Split(' ')), row.Reason })]);
    }

    public static string ZooKeeper()
    {
        // The handshake creates a session, and Error only marks a result inside a multi.
        var opcodes = Enum.GetValues<Opcode>().Except([Opcode.CreateSession, Opcode.Error]).Order()
            .ToLookup(IsServed, opcode => $"{char.ToLowerInvariant($"{opcode}"[0])}{$"{opcode}"[1..]} ({(int)opcode})");
        return GeneratedPart.Table([["served, with opcodes", "missing"], [List(opcodes[true]), List(opcodes[false])]]);
    }

    /// <summary>Gives the server's decoder a request without a body. Only an opcode that it serves makes it look for
    /// the body. A connection's login takes SASL before the decoder sees it.</summary>
    private static bool IsServed(Opcode opcode)
    {
        if (opcode == Opcode.Sasl) return true;
        var frame = new byte[8];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(4), (int)opcode);
        try
        {
            return RequestReading.Read(frame, out _) is not RefusedRequest { Error: ErrorCode.Unimplemented };
        }
        catch (Hosting.MalformedFrameException)
        {
            return true;
        }
    }

    private static string List(IEnumerable<string> items) => string.Join(", ", items.DefaultIfEmpty("–"));
}
