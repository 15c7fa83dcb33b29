global using ReconfigStep =
    Reference.Kernel.Step<Reference.Zab.Reconfig.ReconfigState, Reference.Zab.Reconfig.ReconfigEffect>;

namespace Reference.Zab.Reconfig;

/// <summary>The rules for a server's <c>server.N</c> lines: which <c>reconfig</c> requests the leader accepts, and how
/// each server moves its ports and rewrites its config files. <see cref="Peer"/> replicates the new
/// configuration.</summary>
internal partial class Reconfigurer(Peer zab, ReconfigSettings settings)
{
    public Peer Zab => zab;

    public ReconfigState Initial => new(settings.Lines.FirstOrDefault(IsOwn)?.Client);

    public ReconfigStep Take(ReconfigState s, ReconfigInput input) => input switch
    {
        FolderRead i => OnFolderRead(s, i.Disk),
        ReconfigRequested i => new(s, [OnRequested(s, i)]),
        ZabChanged i => OnZabChanged(s, i),
        _ => throw new ArgumentOutOfRangeException(nameof(input), input, "no rule handles this input"),
    };

    /// <summary>A server refuses to start if its config file has none of the addresses in its log, because the data
    /// folder is then probably a copy. Otherwise the logged addresses would make the copy join the original
    /// ensemble.</summary>
    [Rule("ZAB-RECONF-10")]
    protected virtual ReconfigStep OnFolderRead(ReconfigState s, Durable disk)
    {
        if (disk is not { HasVote: true, History.Members: { IsJoint: false } stored }) return new(s, []);
        if (zab.Settings.Version >= stored.Version) return new(s, []);

        var logged = disk.History.Configurations.SelectMany(members => members.Addresses).Select(settings.Parse);
        if (logged.Any(old => settings.Lines.Any(line => line.Host == old?.Host && line.Port == old.Port)))
            return new(s, []);
        return new(s, [new RefuseStart($"belongs to {string.Join(", ", LinesOf(stored))}, and the settings have none "
            + "of these addresses. Use those lines. To run a copy at other addresses, give a line for each of these "
            + $"ids, and version={stored.Version.Value:x}")]);
    }

    /// <summary>A server updates its peer connections for each new configuration, but its client port and its config
    /// files only for a committed one. While it synchronizes with a leader, it ignores the old configurations that it
    /// receives.</summary>
    [Rule("ZAB-RECONF-9"), Rule("COORD-CONFIG-4")]
    protected virtual ReconfigStep OnZabChanged(ReconfigState s, ZabChanged i)
    {
        if (i.Zab.Phase == Phase.Synchronization) return new(s, []);

        var members = zab.MembersOf(i.Zab);
        var isCommitted = i.Zab.Phase == Phase.Broadcast && members.At <= i.Zab.Committed;
        var step = isCommitted && i.IsServing && (members.At == Zxid.Zero || i.HasStoredFounders)
            ? OnCommitted(s, members)
            : new(s, []);
        var contacts = zab.ContactsOf(i.Zab, step.State.FileWins).Select(settings.Parse).OfType<ServerLine>();
        return step.Then(new KeepLinks(members, [.. contacts], ClosesOldPort: isCommitted));
    }

    /// <summary>A member applies its <c>server.N</c> line from a committed configuration, unless its config file was
    /// already written for that configuration.</summary>
    [Rule("COORD-CONFIG-4")]
    protected virtual ReconfigStep OnCommitted(ReconfigState s, MemberConfig members)
    {
        if (members == s.Committed) return new(s, []);

        var step = new ReconfigStep(s with { Committed = members, FileWins = IsDescribedByFile(s, members) },
            [new AnnounceMembers(members)]);
        if (LinesOf(members).FirstOrDefault(IsOwn) is not { } own)
            return step.Then(new WarnOperator(
                "this server is no member. It serves clients, but counts only once reconfig adds it"));
        if (members.At != Zxid.Zero && !step.State.FileWins) return step.Then(n => Obey(n, members, own));
        return ListsSameServers(members) ? step : step.Then(new WarnOperator(
            "the server.N lines name other members than the ensemble has: only reconfig changes them"));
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

    private bool ListsSameServers(MemberConfig members) =>
        zab.Settings.Members.SetEquals(members.Voters) && zab.Settings.Observers.SetEquals(members.Observers);

    private bool IsOwn(ServerLine line) => line.Node == zab.Settings.Self;

    private IEnumerable<ServerLine> LinesOf(MemberConfig members) => ServerLine.AllOf(members, settings.Parse);
}
