namespace Reference.Zab.Reconfig;

/// <summary>The leader's rules for a client's <c>reconfig</c> request.</summary>
internal partial class Reconfigurer
{
    /// <summary>The leader proposes a reconfig if the new <c>server.N</c> lines are valid, and ZAB allows the change:
    /// for example, no other reconfig may be in progress.</summary>
    [Rule("COORD-CONFIG-3")]
    protected virtual ReconfigEffect OnRequested(ReconfigState s, ReconfigRequested r)
    {
        if (settings.WhyFixed is { } why) return new RefuseChange(Objection.FixedMember, why);

        var present = zab.Corrected(zab.MembersOf(r.Leader), s.FileWins);
        var before = LinesOf(present).ToList();
        var lines = LinesAfter(r, before);
        var mistake = r.SyntaxError ?? MistakeInRequest(r, present) ?? MistakeInIds(lines)
            ?? MistakeInAddresses(lines, before) ?? MistakeInTls(r, lines, before);
        if (mistake is not null) return new RefuseChange(Objection.BadArguments, mistake);

        var wanted = ConfigOf(lines) with { Version = r.FromVersion == -1 ? present.Version : new(r.FromVersion) };
        return zab.ObjectionTo(r.Leader, wanted) is { } objection
            ? new RefuseChange(objection, Explain(objection, r.Leader, wanted))
            : new ProposeChange(WithLeavers(wanted, present),
                ServerLine.TextOf(wanted with { Version = zab.NextVersion(r.Leader) }, settings.Parse));
    }

    /// <summary>Adds the addresses of the voters that leave. Otherwise ZAB would take them from the config file, whose
    /// addresses may be outdated even if its version is current.</summary>
    private static MemberConfig WithLeavers(MemberConfig wanted, MemberConfig present) => wanted with
    {
        Addresses = wanted.Addresses.AddRange(
            present.Addresses.Where(a => present.Counts(a.Key) && !wanted.Addresses.ContainsKey(a.Key))),
    };

    /// <summary>Returns the <c>server.N</c> lines after the requested change. If a client sends a line back as it read
    /// it from <c>/zookeeper/config</c>, the old line is kept. Otherwise the 0.0.0.0 shown there for an omitted client
    /// host would open the port on all interfaces.</summary>
    private static List<ServerLine> LinesAfter(ReconfigRequested r, List<ServerLine> before) =>
    [
        .. (r.All ?? [.. before.ExceptBy(NamedIds(r), line => line.Id), .. r.Joining])
            .Select(line => before.Find(old => $"{old}" == $"{line}") ?? line),
    ];

    private static IEnumerable<long> NamedIds(ReconfigRequested r) =>
        r.Leaving.Concat(r.Joining.Select(line => line.Id));

    private static string? MistakeInRequest(ReconfigRequested r, MemberConfig present)
    {
        if (r.All is null == (r.Joining.IsEmpty && r.Leaving.IsEmpty))
            return "it must name either all members, or those that join and leave";
        return present.Voters.Except(present.Addresses.Keys)
            .Where(voter => r.All is null && !NamedIds(r).Contains(voter.Value))
            .Select(voter => $"the leader's settings lack the line of the voter {voter}: add or remove it too")
            .FirstOrDefault();
    }

    [Rule("COORD-CONFIG-3")]
    protected virtual string? MistakeInIds(List<ServerLine> lines)
    {
        var voters = lines.Count(line => !line.IsObserver);
        if (lines.Count > ServerLine.MaxMembers) return ServerLine.TooMany;
        if (voters == 0) return "it would leave no voter";
        if (voters == 1 && settings.StandaloneEnabled) return "a single voter needs standaloneEnabled=false";
        if (lines.Exists(line => line.Id > int.MaxValue)) return $"an id is above {int.MaxValue}";
        return lines.DistinctBy(line => line.Id).Count() < lines.Count ? "it names a server twice" : null;
    }

    [Rule("COORD-CONFIG-3")]
    protected virtual string? MistakeInAddresses(List<ServerLine> lines, List<ServerLine> before)
    {
        var endpoints = lines.SelectMany(line => line.Endpoints).CountBy(one => one, StringComparer.OrdinalIgnoreCase);
        if (endpoints.FirstOrDefault(uses => uses.Value > 1).Key is { } shared)
            return $"the address {shared} would be used twice";
        if (lines.Find(line => line.IsWildcard) is { } vague)
            return $"no server can reach {vague.Key} at {vague.Host}: give its line with a real host, and "
                + "set quorumListenOnAllIPs=true";
        return before.IntersectBy(lines.Select(line => line.Id), line => line.Id)
            .Where(old => lines.Exists(line => line.Id != old.Id && line.Endpoints.Intersect(old.Endpoints).Any()))
            .Select(old => $"{old.Key} still holds an address that another would get: move it first").FirstOrDefault();
    }

    /// <summary>A new line must not replace a TLS port by a plaintext port, or name a host that its server's
    /// certificate lacks. The leader knows only its own client ports, and assumes that its peers use the
    /// same.</summary>
    [Rule("COORD-CONFIG-3")]
    protected virtual string? MistakeInTls(ReconfigRequested r, List<ServerLine> lines, List<ServerLine> before)
    {
        foreach (var line in lines.Except(before))
        {
            var old = before.Find(other => other.Id == line.Id);
            if (line.Client is var (_, port) && port != old?.Client?.Port
                && (!settings.HasPlainPort || port == settings.SecurePort))
                return $"the part after the ; would give {line.Key} a port without TLS in place of its "
                    + "secureClientPort: leave it out, and name its ports for clients in its own settings";
            if (line.Host != old?.Host && r.Uncertified.Contains(line))
                return $"the certificate of {line.Key} doesn't name the host {line.Host}: restart it with one "
                    + "that names both hosts. If another machine replaces it, stop it first";
        }

        return null;
    }

    private static MemberConfig ConfigOf(List<ServerLine> lines) =>
        new([.. lines.Where(line => !line.IsObserver).Select(line => line.Node)])
        {
            Observers = [.. lines.Where(line => line.IsObserver).Select(line => line.Node)],
            Addresses = lines.ToImmutableSortedDictionary(line => line.Node, line => line.Value),
        };

    private string Explain(Objection objection, NodeState leader, MemberConfig wanted) => objection switch
    {
        Objection.FixedMember => $"server {string.Join(" and ", leader.FixedPeers)} runs an older release: upgrade "
            + "it. If it is gone for good, restart the other servers",
        Objection.InProgress => "the last change isn't committed yet",
        Objection.OtherVersion => $"it was meant for version {wanted.Version.Value:x}, but the members have "
            + $"{zab.MembersOf(leader).Version.Value:x}",
        _ => $"no quorum of the voters {wanted} is connected and up to date: start the new servers first",
    };
}
