using System.Text;
using Reference.Coordination;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble;

/// <summary>What becomes of a client's <c>reconfig</c>: its text is read, ZAB's rules judge it, and the outcome is put
/// into ZooKeeper's terms.</summary>
/// <param name="Outcome">What all servers apply.</param>
/// <param name="Wanted">The members to propose, or null if the change is refused.</param>
/// <param name="Why">The reason for a refusal, for which ZooKeeper's response has no room.</param>
internal sealed record MemberChange(Operation Outcome, MemberConfig? Wanted, string? Why = null)
{
    /// <summary>A session's id has one byte for its server.</summary>
    private const int MaxMembers = 255;

    [Rule("COORD-CONFIG-3")]
    public static MemberChange Of(ReconfigRequest request, Peer rules, NodeState leader, EnsembleSettings settings,
        Func<ServerLine, bool> lacksCertificate)
    {
        if (!rules.Settings.AllowsChanges) return Refused(ErrorCode.Unimplemented, settings.WhyFixed);
        var present = rules.Corrected(rules.MembersOf(leader));
        List<ServerLine> lines;
        try
        {
            var before = ServerLine.AllOf(present).ToList();
            // A client port without a host is shown with 0.0.0.0. Sending that text back must not open the port.
            lines = LinesAfter(request, present).ConvertAll(line => before.Find(old => $"{old}" == $"{line}") ?? line);
            Check(lines, settings);
            CheckAddresses(lines, before);
            foreach (var line in lines.Except(before))
                CheckTls(line, before.Find(old => old.Id == line.Id), settings.Security, lacksCertificate);
        }
        catch (UserError e)
        {
            return Refused(ErrorCode.BadArguments, e.Message.ReplaceLineEndings("; "));
        }

        var wanted = new MemberConfig([.. lines.Where(line => !line.IsObserver).Select(line => line.Node)])
        {
            Observers = [.. lines.Where(line => line.IsObserver).Select(line => line.Node)],
            Addresses = lines.ToImmutableSortedDictionary(line => line.Node, line => line.Value),
            Version = request.FromVersion == -1 ? present.Version : new(request.FromVersion),
        };
        var text = Encoding.UTF8.GetBytes(ServerLine.TextOf(wanted with { Version = rules.NextVersion(leader) }));
        return rules.ObjectionTo(leader, wanted) switch
        {
            null => new(new SetData(Paths.Config, Blob.Wrap(text), Reconfigure.ZnodeVersion), wanted),
            Objection.FixedMember => Refused(ErrorCode.Unimplemented,
                $"server {string.Join(" and ", leader.FixedPeers)} runs an older release, or lacks "
                + "reconfigEnabled=true: upgrade it, or set that. If it is gone for good, restart the other servers"),
            Objection.InProgress => Refused(ErrorCode.ReconfigInProgress, "the last change isn't committed yet"),
            Objection.OtherVersion => Refused(ErrorCode.BadVersion,
                $"it was meant for version {request.FromVersion:x}, but the members have {present.Version.Value:x}"),
            _ => Refused(ErrorCode.NewConfigNoQuorum,
                $"no quorum of the voters {wanted} is connected and up to date: start the new servers first"),
        };
    }

    private static MemberChange Refused(ErrorCode error, string? why) => new(new Fail(error, -1), null, why);

    private static List<ServerLine> LinesAfter(ReconfigRequest request, MemberConfig present)
    {
        var (joining, leaving, all) = (ItemsOf(request.Joining), ItemsOf(request.Leaving), ItemsOf(request.Members));
        if (all.Length > 0 == joining.Length + leaving.Length > 0)
            throw new UserError("it must name either all members, or those that join and leave");
        if (all.Length > 0)
            return [.. all.Where(item => !item.StartsWith("version=", StringComparison.Ordinal)).Select(ServerLine.Of)];

        var added = Array.ConvertAll(joining, ServerLine.Of);
        var gone = leaving.Select(id =>
            ServerLine.IdIn(id) ?? throw new UserError($"'{Properties.Shown(id)}' isn't a server's id")).ToArray();
        long[] named = [.. gone, .. added.Select(line => line.Id)];
        foreach (var voter in present.Voters.Except(present.Addresses.Keys))
            if (!named.Contains(voter.Value))
                throw new UserError($"the leader's settings lack the line of the voter {voter}: add or remove it too");
        return [.. ServerLine.AllOf(present).ExceptBy(named, line => line.Id), .. added];
    }

    private static string[] ItemsOf(string list) =>
        list.Split([',', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is var items
        && items.Length <= MaxMembers + 1 ? items : throw TooMany();

    private static void Check(List<ServerLine> lines, EnsembleSettings settings)
    {
        var voters = lines.Count(line => !line.IsObserver);
        if (lines.Count > MaxMembers) throw TooMany();
        if (voters == 0) throw new UserError("it would leave no voter");
        if (voters == 1 && settings.StandaloneEnabled)
            throw new UserError("a single voter needs standaloneEnabled=false");
        if (lines.Exists(line => line.Id > int.MaxValue)) throw new UserError($"an id is above {int.MaxValue}");
        if (lines.DistinctBy(line => line.Id).Count() < lines.Count) throw new UserError("it names a server twice");
    }

    private static void CheckAddresses(List<ServerLine> lines, List<ServerLine> before)
    {
        var endpoints = lines.SelectMany(line => line.Endpoints).CountBy(one => one, StringComparer.OrdinalIgnoreCase);
        if (endpoints.FirstOrDefault(uses => uses.Value > 1).Key is { } shared)
            throw new UserError($"the address {shared} would be used twice");
        if (lines.Find(line => line.Host is "0.0.0.0" or "::") is { } vague)
            throw new UserError($"no server can reach {vague.Key} at {vague.Host}: give its line with a real host, and "
                + "set quorumListenOnAllIPs=true");
        foreach (var holder in before.IntersectBy(lines.Select(line => line.Id), line => line.Id))
            if (lines.Exists(line => line.Id != holder.Id && line.Endpoints.Intersect(holder.Endpoints).Any()))
                throw new UserError($"{holder.Key} still holds an address that another would get: move it first");
    }

    /// <summary>The leader knows only its own ports for clients, and takes them for the ensemble's custom.</summary>
    private static void CheckTls(
        ServerLine line, ServerLine? old, EnsembleSecurity own, Func<ServerLine, bool> lacksCertificate)
    {
        if (line.Client is var (_, port) && port != old?.Client?.Port
            && (!own.HasPlainPort || port == own.SecureAddress?.Port))
            throw new UserError($"the part after the ; would give {line.Key} a port without TLS in place of its "
                + "secureClientPort: leave it out, and name its ports for clients in its own settings");
        if (line.Host != old?.Host && lacksCertificate(line))
            throw new UserError($"the certificate of {line.Key} doesn't name the host {line.Host}: restart it with one "
                + "that names both hosts. If another machine replaces it, stop it first");
    }

    private static UserError TooMany() => new($"an ensemble has at most {MaxMembers} members");
}
