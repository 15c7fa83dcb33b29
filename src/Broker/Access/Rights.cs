using System.Globalization;
using System.Net;
using Reference.Broker.Connections;
using Reference.Broker.Partitions;
using Reference.Hosting;
using Reference.Hosting.Monitoring;
using Reference.Replication.Access;
using Reference.Wire.Protocol;
using static Reference.Replication.Access.AclOperation;

namespace Reference.Broker.Access;

/// <summary>What the sender of one request may do, by the ACLs that are in force at each question. <c>May</c> only
/// asks, while <c>Demand</c> also reports a refusal to the operator.</summary>
internal sealed class Rights(AccessGate gate, Api api, Caller caller) : IFetchRights
{
    private const string BrokerClientId = "broker-";
    private const int MaxRememberedName = 256;

    private Requester? _who;
    private HashSet<string>? _unreadable;

    public short Version => caller.Version;

    public string? Listener => caller.Listener;

    public TopicFacts Topics => gate.Topics;

    /// <summary>Whether a broker asks for offsets. The name that it gives itself proves nothing, but ClusterAction may
    /// fetch every topic anyway.</summary>
    public bool IsBroker =>
        caller.ClientId?.StartsWith(BrokerClientId, StringComparison.Ordinal) == true && MayOnCluster(ClusterAction);

    /// <summary>Whether a broker passes on the creation of a topic, which it has authorized itself.</summary>
    public bool IsCreatingBroker => Topics.IsCreator(caller.ClientId) && MayOnCluster(ClusterAction);

    string IFetchRights.Owner => caller.Principal + caller.Host;

    object IFetchRights.Acls => gate.Acls;

    private Requester Who => _who ??= RequesterOf(caller);

    /// <summary>Passes a request on to its handler.</summary>
    public ValueTask<Message?> Pass(Message request) => gate.Handler.Handle(api, request, caller);

    public ValueTask<Message?> Pass(Message request, short version) =>
        gate.Handler.Handle(api, request, caller with { Version = version });

    public bool May(AclOperation operation, ResourceType type, string name) =>
        Judge(operation, type, name) == AccessVerdict.Allowed;

    public bool MayOnCluster(AclOperation operation) =>
        May(operation, ResourceType.Cluster, ResourcePattern.ClusterName);

    public bool MayOnSome(AclOperation operation, ResourceType type) =>
        gate.Authorizer.AllowsSome(gate.Acls, Who, operation, type);

    public bool Demand(AclOperation operation, ResourceType type, string name) =>
        Obey(Judge(operation, type, name), operation, type, name);

    public bool DemandOnCluster(AclOperation operation) =>
        Demand(operation, ResourceType.Cluster, ResourcePattern.ClusterName);

    public bool DemandToFetchAs(int replicaId) => Obey(gate.Authorizer.JudgeFetcher(gate.Acls, Who, replicaId),
        ClusterAction, ResourceType.Cluster, ResourcePattern.ClusterName);

    public bool DemandToProduceAs(string? id, bool hasTransactionalBatch) => Obey(
        gate.Authorizer.JudgeProducer(gate.Acls, Who, id, hasTransactionalBatch), Write, ResourceType.TransactionalId,
        id ?? "");

    /// <summary>A waiting fetch asks many times, but is reported once for each topic.</summary>
    bool IFetchRights.MayRead(string topic)
    {
        var verdict = Judge(Read, ResourceType.Topic, topic);
        return verdict == AccessVerdict.Allowed
            || ((_unreadable ??= []).Add(topic) && Obey(verdict, Read, ResourceType.Topic, topic));
    }

    /// <summary>Returns the allowed operations on a resource, as Kafka's responses have them: bit n stands for
    /// operation n.</summary>
    public int OperationsOn(ResourceType type, string name)
    {
        AclOperation[] possible = type switch
        {
            ResourceType.Topic => [Read, Write, Create, Delete, Alter, Describe, DescribeConfigs, AlterConfigs],
            ResourceType.Group => [Read, Delete, Describe, DescribeConfigs, AlterConfigs],
            _ => [Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite],
        };
        var isHidden = type == ResourceType.Cluster && !MayOnCluster(Describe);
        return isHidden ? 0 : possible.Where(one => May(one, type, name)).Sum(one => 1 << (int)one);
    }

    [Rule("SEC-ACL-18")]
    public void Report(string cause) =>
        gate.Audit.Refuse(RefusalKind.Access, $"{caller.Principal} from {Who.ShortHost}", cause);

    private AccessVerdict Judge(AclOperation operation, ResourceType type, string name)
    {
        var acls = gate.Acls;
        RecentGrants.Question question = new(caller.Principal, caller.Host, operation, type, name);
        if (gate.Grants.Has(acls, question)) return AccessVerdict.Allowed;
        var verdict = gate.Authorizer.Judge(acls, Who, operation, type, name);
        if (verdict == AccessVerdict.Allowed && name.Length <= MaxRememberedName) gate.Grants.Add(acls, question);
        return verdict;
    }

    private bool Obey(AccessVerdict verdict, AclOperation operation, ResourceType type, string name)
    {
        if (verdict == AccessVerdict.Allowed) return true;
        var why = verdict switch
        {
            AccessVerdict.NoAclFound => "which has no ACLs",
            AccessVerdict.Denied => "which an ACL denies",
            AccessVerdict.Damaged => "for which an ACL's znode is damaged",
            _ => "which no ACL allows",
        };
        var advice = operation == ClusterAction ? ". If this is a broker, add its principal to super.users" : "";
        Report($"{api.Key} needs {operation} on {type} '{name}', {why}{advice}");
        return false;
    }

    private static Requester RequesterOf(Caller caller)
    {
        var text = caller.Host.TrimStart('/');
        if (!text.Contains(':') || !IPAddress.TryParse(text, out var address)) return new(caller.Principal, text, text);
        if (address.IsIPv4MappedToIPv6) return RequesterOf(caller with { Host = $"{address.MapToIPv4()}" });
        var bytes = address.GetAddressBytes();
        var groups = bytes.Chunk(2).Select(two => ((two[0] << 8) | two[1]).ToString("x", CultureInfo.InvariantCulture));
        return new(caller.Principal, string.Join(':', groups), $"{new IPAddress(bytes)}");
    }
}
