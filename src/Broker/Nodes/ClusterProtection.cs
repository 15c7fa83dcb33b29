using Reference.Broker.Connections;
using Reference.Hosting;
using Reference.Replication.Access;

namespace Reference.Broker.Nodes;

/// <summary>The <see cref="Protection"/> of all running servers, and what follows from it.</summary>
internal sealed record ClusterProtection(ImmutableArray<Protection> Servers)
{
    /// <summary>The ids of the controllers that are members, whether they run or not.</summary>
    public ImmutableArray<int> Members { get; init; } = [];

    /// <summary>Whether each member, and each broker that was seen registered, has published its protection.
    /// </summary>
    public bool IsComplete { get; init; }

    private IEnumerable<Protection> Brokers => Servers.Where(server => !server.IsController);

    /// <summary>Returns whom a controller without an authorizer admits from now on, or null for everybody.</summary>
    [Rule("CTRL-NODE-5")]
    public ImmutableArray<string>? AdmittedBy(Protection controller)
    {
        if (!Brokers.Any()) return controller.SuperUsers;
        if (Brokers.All(b => b.SuperUsers is null)) return null;
        // Of two processes with one id, only one can register.
        if (Brokers.GroupBy(b => b.Id).Any(processes => processes.All(b => b.AllowsEveryone))) return null;
        var lists = Brokers.Select(broker => broker.SuperUsers).OfType<ImmutableArray<string>>().ToList();
        var ofControllers = Members.Concat(Servers.Except(Brokers).Select(server => server.Id))
            .Select(id => controller.Nodes.GetValueOrDefault(id)).OfType<string>().ToList();

        // Closing the port must lock out no node, whichever brokers run when it returns.
        var coversAll = IsComplete && Servers.All(server => server.OwnPrincipal is not null)
            && controller.Nodes.Values.Except(ofControllers).All(node => lists.TrueForAll(list => list.Contains(node)));
        if (controller.SuperUsers is null && !coversAll) return null;
        var ofBrokers = Brokers.Select(broker => broker.OwnPrincipal).OfType<string>();
        return [.. lists.SelectMany(list => list).Union(ofControllers).Union(ofBrokers).Order(StringComparer.Ordinal)];
    }

    /// <summary>Says at which server a client gets more than some broker's ACLs give it, or returns null.</summary>
    [Rule("CTRL-NODE-6")]
    public string? MismatchUnder(AclTable acls)
    {
        var nodes = Servers.SelectMany(server => server.Nodes.Values).Except([Caller.Anonymous]).ToHashSet();
        var guarded = Brokers.Where(broker => broker.SuperUsers is not null)
            .DistinctBy(broker => $"{broker.AllowsEveryone} {string.Join(';', broker.SuperUsers!)}");
        return guarded.SelectMany(broker => Servers.Select(server => Excess(server, broker, acls, nodes)))
            .FirstOrDefault(excess => excess is not null);
    }

    /// <summary>Whoever may alter the cluster can write ACLs through the broker, and so gains nothing elsewhere.
    /// </summary>
    private string? Excess(Protection server, Protection broker, AclTable acls, HashSet<string> nodes)
    {
        var mayAllAlter = broker.AllowsEveryone && MayAlter("") == AccessVerdict.NoAclFound;
        if (server.IsUndecided || (server.IsController && mayAllAlter)) return null;
        if (server.SuperUsers is not { } users)
            return $"{server.Name} has no authorizer, so it lets every client do everything. Copy "
                + $"authorizer.class.name and super.users from the file of {broker.Name} into its file";
        if (server.AllowsEveryone && !broker.AllowsEveryone)
            return $"{server.Name} has allow.everyone.if.no.acl.found=true, unlike {broker.Name}. Make them alike";
        // With zookeeper.connect, each broker may have super users of its own, as in Kafka.
        if (Members.IsEmpty) return null;
        return users.FirstOrDefault(user => !nodes.Contains(user) && MayAlter(user) != AccessVerdict.Allowed) switch
        {
            null => null,
            Caller.Anonymous when server.IsController => $"{server.Name} lets clients change all metadata without "
                + "authentication. Give its listener SASL or ssl.client.auth=required. If only nodes can reach that "
                + $"port, and all of the brokers' listeners authenticate, you can add {Caller.Anonymous} to the "
                + "brokers' super.users instead",
            var user => $"{server.Name} lets {Properties.Shown(user)} do everything, unlike {broker.Name}. Give both "
                + "the same super.users",
        };

        AccessVerdict MayAlter(string principal) => new Authorizer(new(broker.SuperUsers!.Value))
            .Judge(acls, new(principal, "", ""), AclOperation.Alter, ResourceType.Cluster, ResourcePattern.ClusterName);
    }
}
