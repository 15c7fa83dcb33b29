namespace Reference.Zab.Reconfig;

/// <summary>The rules by which edited <c>server.N</c> lines change the members.</summary>
internal partial class Reconfigurer
{
    /// <summary>Returns the membership on which a quorum's config files agree, or null. Config files are ignored after
    /// a <c>reconfig</c> request, because outdated ones would undo it.</summary>
    [Rule("ZAB-RECONF-11")]
    protected virtual MemberConfig? AskedByFiles(MemberConfig present, ZabChanged i)
    {
        if (present.IsRequested || (present.HasQuorum([Self]) && RivalsAmong(i.Foreign).Any())) return null;
        var agreed = i.Files.Values.FirstOrDefault(file => IsAgreedAmong(present, HoldersOf(file, i)));
        if (agreed is null) return null;

        var lines = agreed.Voters.Union(agreed.Observers).Select(id => LineFor(id, agreed, present, i));
        return new(agreed.Voters)
        {
            Observers = agreed.Observers,
            Addresses = lines.OfType<ServerLine>().ToImmutableSortedDictionary(line => line.Node, line => line.Value),
            Version = MemberConfig.OfFiles,
        };
    }

    /// <summary>The leader proposes what the files ask for once a majority of the new voters has those files too,
    /// and can vote. Otherwise their old files could undo the change, or their restarts could stall it. Until the
    /// voters first change, each server takes addresses and observers from its own file, without a
    /// transaction.</summary>
    [Rule("ZAB-RECONF-11")]
    protected virtual ReconfigStep OnFilesAgree(ReconfigState s, ZabChanged i, MemberConfig asked)
    {
        var present = zab.MembersOf(i.Zab);
        var isInForce = present.At == Zxid.Zero
            ? present.Voters.SetEquals(asked.Voters)
            : present.HasServersOf(asked) && LinesOf(present).SequenceEqual(LinesOf(asked));
        var ready = i.Zab.Leading!.Learners.Where(l => l is { HasVote: true, Stage: LearnerStage.Serving })
            .Select(l => l.Id).Append(Self);
        if (isInForce || !IsAgreedAmong(asked, HoldersOf(asked, i).Intersect(ready))) return new(s, []);

        // An older release doesn't send its config. With reconfigEnabled, it would rewrite it as after a reconfig.
        var silent = i.Zab.Connected.Except(i.Files.Keys).Where(id => present.Has(id) || asked.Has(id)).ToList();
        return new(s, zab.ObjectionTo(i.Zab, asked) switch
        {
            null when silent.Intersect(ready).Any() => [new WarnOperator($"the server.N lines ask for the voters "
                + $"{asked}, but server {string.Join(" and ", silent.Intersect(ready))} runs an older release: "
                + "upgrade it")],
            null when silent.Count > 0 => [],       // The file may be on its way.
            null => [new ProposeChange(WithLeavers(asked, zab.Corrected(present)),
                ServerLine.TextOf(asked with { Version = Zxid.Zero }, settings.Parse))],
            Objection.FixedMember => [new WarnOperator($"the server.N lines ask for the voters {asked}, but "
                + Explain(Objection.FixedMember, i.Zab, asked))],
            _ => [],        // The last change is being committed.
        });
    }

    [Rule("ZAB-RECONF-11")]
    protected virtual bool IsAgreedAmong(MemberConfig members, IEnumerable<NodeId> holders) =>
        members.HasQuorum(holders);

    /// <summary>Returns whether this server must stop, because its config file and its dataDir belong to different
    /// ensembles. Only peers of the same ensemble count towards a majority, and each sole voter is its own ensemble. A
    /// sole voter with data never stops for servers that have none.</summary>
    [Rule("ZAB-RECONF-13")]
    protected virtual bool IsInAnotherEnsemblesPlace(MemberConfig members, ZabChanged i)
    {
        var mayGrow = members.HasQuorum([Self]) && zab.Configured.Voters.Contains(Self);
        var others = (mayGrow ? RivalsAmong(i.Foreign) : i.Foreign.Keys)
            .Where(zab.Configured.Voters.Contains).ToLookup(id => i.Foreign[id].IsAlone);
        var (alone, ensembles) = (others[true], others[false].GroupBy(id => i.Foreign[id].Id));
        // Until a member has caught up, it can't tell whether its ensemble has data.
        var mayGiveWay = members.HasQuorum([Self]) || i is { IsServing: true, HasUserData: false };
        return !members.IsRequested && (ensembles.Any(zab.Configured.HasQuorum)
            || alone.Any(id => zab.Configured.HasQuorum([id]) || (mayGiveWay && i.Foreign[id].Misplaced == Self)));
    }

    /// <summary>Returns the voters in the config file that are of another ensemble, and don't give way. While there
    /// is one, a sole voter neither begins to lead nor adds voters.</summary>
    [Rule("ZAB-ID-5")]
    public IEnumerable<NodeId> RivalsAmong(ImmutableSortedDictionary<NodeId, OtherEnsemble> foreign) =>
        zab.Configured.Voters.Where(id => foreign.TryGetValue(id, out var other) && other.Misplaced != id);

    /// <summary>Returns the servers whose files have the same ids and roles as this one. Addresses may differ, because
    /// a server's own host is often 0.0.0.0.</summary>
    private IEnumerable<NodeId> HoldersOf(MemberConfig file, ZabChanged i) => i.Files
        .Where(other => (other.Key == Self || i.Zab.Connected.Contains(other.Key)) && other.Value.HasServersOf(file))
        .Select(other => other.Key);

    /// <summary>Returns the <c>server.N</c> line to log. It changes only if a quorum agrees on the new line, so config
    /// files that permanently differ can't make it flap.</summary>
    private ServerLine? LineFor(NodeId id, MemberConfig agreed, MemberConfig present, ZabChanged i)
    {
        var holders = HoldersOf(agreed, i).ToList();
        var given = holders.Select(holder => LineIn(i.Files[holder])).ToList();
        var shared = given.Where(line => agreed.HasQuorum(holders.Where((_, at) => given[at] == line)));
        var logged = present.At != Zxid.Zero && present.Has(id) ? LineIn(present) : null;
        var lines = shared.Append(logged).Concat(given).OfType<ServerLine>().ToList();
        return lines.Find(line => !line.IsWildcard) ?? logged ?? lines.FirstOrDefault();

        ServerLine? LineIn(MemberConfig members) =>
            members.Addresses.TryGetValue(id, out var address) && settings.Parse(new(id, address)) is { } line
                ? line with { IsObserver = !agreed.Voters.Contains(id) }
                : null;
    }

    private WarnOperator WarningOfOtherLines(MemberConfig members) => new(
        "the server.N lines name other members than the ensemble has, so this server goes on under the voters "
        + (members.IsRequested
            ? $"{members}. A reconfig request has chosen them, and only another changes them"
            : $"{members}. They change once a majority of them, and of the voters {zab.Configured}, has these lines"));
}
