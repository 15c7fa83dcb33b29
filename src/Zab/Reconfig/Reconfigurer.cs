global using ReconfigStep =
    Reference.Kernel.Step<Reference.Zab.Reconfig.ReconfigState, Reference.Zab.Reconfig.ReconfigEffect>;

namespace Reference.Zab.Reconfig;

/// <summary>The rules for a server's <c>server.N</c> lines: which <c>reconfig</c> requests and edited files the leader
/// obeys, and how each server moves its ports and rewrites its config files. <see cref="Peer"/> replicates the new
/// configuration.</summary>
internal partial class Reconfigurer(Peer zab, ReconfigSettings settings)
{
    public Peer Zab => zab;

    public ReconfigState Initial => new(settings.Lines.FirstOrDefault(IsOwn)?.Client);

    private NodeId Self => zab.Settings.Self;

    /// <summary>Whether the config file is a standalone server's and has no host name. The dataDir may be a copy, so
    /// the server connects to no peer. If it is the original, the peers connect to it.</summary>
    private bool NamesNoHost => settings.Lines.All(line => IsOwn(line) && line.IsWildcard);

    public ReconfigStep Take(ReconfigState s, ReconfigInput input) => input switch
    {
        FolderRead i => OnFolderRead(s, i.Disk),
        ReconfigRequested i => new(s, [OnRequested(s, i)]),
        ZabChanged i => OnZabChanged(s, i),
    };

    /// <summary>If the config file and the dataDir list different members, the server uses those in the
    /// dataDir.</summary>
    [Rule("ZAB-RECONF-10"), Rule("ZAB-RECONF-11")]
    protected virtual ReconfigStep OnFolderRead(ReconfigState s, Durable disk)
    {
        var stored = zab.MembersOf(Peer.Recover(disk));
        var mayVote = disk.HasVote || disk.IsRestored;
        if (mayVote && !stored.IsJoint && (WhyCopy(disk, stored) ?? WhyOutOfReach(stored)) is { } why)
            return new(s, [new RefuseStart(why)]);
        return new(s, stored.HasServersOf(zab.Configured) ? [] : [WarningOfOtherLines(stored)]);
    }

    /// <summary>A folder is probably a copy if the config file has none of the addresses in it. The server refuses to
    /// start if it would then connect to those addresses, and so join the original ensemble.</summary>
    [Rule("ZAB-RECONF-10")]
    private string? WhyCopy(Durable disk, MemberConfig stored)
    {
        var hasAllAddresses = stored.IsRequested
            ? zab.Settings.Version >= stored.Version
            : stored.Voters.Union(stored.Observers).Remove(Self).All(zab.Configured.Has);
        if (hasAllAddresses || NamesNoHost) return null;

        var logged = disk.History.Configurations.SelectMany(members => members.Addresses).Select(settings.Parse)
            .Concat(stored.IsRequested ? [] : settings.EarlierLines).ToList();
        var telling = settings.Lines.Where(line => !(IsOwn(line) && line.IsWildcard));
        if (logged.Count == 0 || logged.Any(old => telling.Any(l => l.Host == old?.Host && l.Port == old.Port)))
            return null;
        var lines = stored.At == Zxid.Zero ? settings.EarlierLines : LinesOf(stored);
        return $"belongs to {string.Join(", ", lines)}, and the settings have none of these addresses. Use those "
            + "lines. To run a copy at other addresses, give a line for each of these ids"
            + (stored.IsRequested ? $", and version={stored.Version.Value:x}" : "");
    }

    /// <summary>An older release kept only the ids of the first voters, so their addresses may be unknown.</summary>
    [Rule("ZAB-RECONF-10")]
    private string? WhyOutOfReach(MemberConfig stored) =>
        settings.AdmitsUnlisted || stored.At != Zxid.Zero || stored.HasQuorum(stored.Addresses.Keys.Append(Self))
            ? null
            : $"holds the data of the ensemble of servers {stored}, and the settings lack the lines of too many of "
                + "them: give this server its own dataDir, or start it once with their lines before you remove them";

    /// <summary>A server updates its peer connections for each new configuration, but its client port and its config
    /// files only for a committed one. While it synchronizes with a leader, it ignores the old configurations that it
    /// receives.</summary>
    [Rule("ZAB-RECONF-9"), Rule("COORD-CONFIG-4")]
    protected virtual ReconfigStep OnZabChanged(ReconfigState s, ZabChanged i)
    {
        if (i.Zab.Phase == Phase.Synchronization) return new(s, []);

        var members = zab.MembersOf(i.Zab);
        if (IsInAnotherEnsemblesPlace(members, i))
            return new(s, [new RefuseStart("holds the data of another ensemble than that of server "
                + $"{string.Join(" and ", i.Foreign.Keys)}. To join that one, move this folder aside and start with a "
                + "new one. To keep this folder's data, move the other ensemble's folders aside instead, or correct "
                + "this server's lines")]);

        var isCommitted = i.Zab.Phase == Phase.Broadcast && members.At <= i.Zab.Committed;
        var step = isCommitted && i.IsServing && (members.At == Zxid.Zero || i.HasStoredFounders)
            ? OnCommitted(s, members)
            : new(s, []);
        var asked = i.Zab.IsEstablished ? AskedByFiles(members, i) : null;
        step = step.Then(LinksOf(step.State, i.Zab, asked) with { ClosesOldPort = isCommitted });
        return asked is null ? step : step.Then(n => OnFilesAgree(n, i, asked));
    }

    /// <summary>A server connects to the peers that ZAB needs. Until the first <c>reconfig</c>, it also connects to
    /// those in its config file, and a leader to those in a quorum's config files.</summary>
    [Rule("ZAB-RECONF-9"), Rule("ZAB-RECONF-12")]
    protected virtual KeepLinks LinksOf(ReconfigState s, NodeState node, MemberConfig? asked)
    {
        var members = zab.MembersOf(node);
        var contacts = zab.ContactsOf(node, s.FileWins).Select(settings.Parse).OfType<ServerLine>()
            .Concat(members.IsRequested ? [] : settings.Lines).Concat(asked is null ? [] : LinesOf(asked))
            .Where(line => !line.IsWildcard || IsOwn(line) || zab.Configured.Has(line.Node))
            .DistinctBy(line => line.Id).OrderBy(line => line.Id).ToImmutableArray();
        var peers = contacts.Select(line => line.Node).ToImmutableSortedSet().Remove(Self);

        // If config files may differ, perhaps only one of two peers knows the other's address, so both connect.
        var mayDiffer = settings.AdmitsUnlisted || members.At != Zxid.Zero || node.Durable.Founders is not null
            || asked?.HasServersOf(members) == false || settings.WasEdited;
        var listens = settings.AdmitsUnlisted || (!peers.IsEmpty && (mayDiffer || members.Counts(Self)));
        return new(members, contacts, ClosesOldPort: false)
        {
            Dialed = NamesNoHost ? []
                : mayDiffer ? peers
                : [.. peers.Where(peer => members.Counts(peer) && (peer < Self || !members.Counts(Self)))],
            Own = listens ? contacts.Concat(settings.Lines).Concat(settings.EarlierLines).FirstOrDefault(IsOwn) : null,
            AdmitsUnlisted = settings.AdmitsUnlisted,
        };
    }

    /// <summary>A member applies its <c>server.N</c> line from a committed <c>reconfig</c> request, unless its config
    /// file was already written for that configuration.</summary>
    [Rule("COORD-CONFIG-4")]
    protected virtual ReconfigStep OnCommitted(ReconfigState s, MemberConfig members)
    {
        if (members == s.Committed) return new(s, []);

        var step = new ReconfigStep(s with { Committed = members, FileWins = IsDescribedByFile(s, members) },
            [new AnnounceMembers(members)]);
        if (!members.Has(Self))
            return step.Then(new WarnOperator("this server is no member. It serves clients, but counts only once "
                + (members.IsRequested ? "reconfig adds it" : "the files of a quorum list it, or reconfig adds it")));
        if (members.IsRequested && !step.State.FileWins && LinesOf(members).FirstOrDefault(IsOwn) is { } own)
            return step.Then(n => Obey(n, members, own));
        return members.HasServersOf(zab.Configured) ? step : step.Then(WarningOfOtherLines(members));
    }

    /// <summary>Returns whether the config file was written for this logged configuration. Equal versions aren't
    /// enough, because an ensemble whose data was wiped uses the same zxids again. So the server must also have seen
    /// no other version committed. The joint and the final configuration of a reconfig share a version.</summary>
    [Rule("ZAB-RECONF-9")]
    protected virtual bool IsDescribedByFile(ReconfigState s, MemberConfig members) =>
        s.FileWins && members.At != Zxid.Zero && members.Version == zab.Settings.Version;

    /// <summary>Moves the client port to the address in the server's new line, and rewrites the config files. A server
    /// that has only a TLS port opens no plaintext port while it runs.</summary>
    [Rule("COORD-CONFIG-4")]
    protected virtual ReconfigStep Obey(ReconfigState s, MemberConfig members, ServerLine own)
    {
        var step = own.Client switch
        {
            not null when !settings.HasPlainPort =>
                new(s, [new WarnOperator($"after a restart, {own} will give this server a port without TLS")]),
            var (host, port) when own.Client != s.Client =>
                new(s with { Client = (host ?? s.Client?.Host, port) }, [new MoveClientPort(host, port)]),
            _ => new ReconfigStep(s, []),
        };
        return step.Then(new WriteConfigFiles(members, own, step.State.Client));
    }

    private bool IsOwn(ServerLine line) => line.Node == Self;

    private IEnumerable<ServerLine> LinesOf(MemberConfig members) => ServerLine.AllOf(members, settings.Parse);
}
