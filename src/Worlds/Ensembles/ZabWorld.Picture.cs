using Reference.Checking;
using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>Draws the servers of a simulated ensemble. Each server's memory and disk are shown separately.</summary>
public sealed partial record ZabWorld
{
    /// <inheritdoc/>
    public Picture Draw() => new(
        [.. Servers.Select(Draw)],
        [.. Pairs.SelectMany(p =>
            InFlight(p.From, p.To).Select(message => new MessageInFlight(p.From + 1, p.To + 1, ZabText.Of(message))))])
    {
        Caption = $"Committed in this run: {Words.List(Observed.Log)}.",
    };

    /// <inheritdoc/>
    public string Dump() => string.Join('\n', Servers
        .Select((server, i) => $"server {i + 1}: {(object?)server.State ?? "down"}\n  on disk: {server.Disk}\n"
            + $"  writes in flight: {Words.List(server.Pending)}\n  applied: {Words.List(server.Applied)}")
        .Concat(Pairs.SelectMany(p => InFlight(p.From, p.To).Select(m => $"{p.From + 1}→{p.To + 1} {m}"))));

    private IEnumerable<(int From, int To)> Pairs => Enumerable.Range(0, Servers.Length)
        .SelectMany(from => Enumerable.Range(0, Servers.Length).Where(to => to != from).Select(to => (from, to)));

    private IEnumerable<Message> InFlight(int from, int to) =>
        Links.Queue(from, to).OfType<Packet.Carries>().Select(packet => (Message)packet.Message);

    private NodePicture Draw(ZabServer server, int i)
    {
        var role = server.State switch
        {
            null => NodeRole.Down,
            { Leading: null } => NodeRole.Follower,
            _ => NodeRole.Leader,
        };
        return new($"server {i + 1}", $"{i + 1}", role, ZabText.Status(server.State))
        {
            Memory = [.. InMemory(server)],
            Disk = [.. OnDisk(server)],
        };
    }

    private IEnumerable<Block> InMemory(ZabServer server)
    {
        var cached = server.Synced is { } synced ? Blocks(server.Disk.History).Except(Blocks(synced)) : [];
        // The picture shows a transaction that this server has applied only if the transaction differs from what the
        // other servers have applied.
        var applied = server.Applied.Where((entry, at) => at >= Observed.Log.Count || Observed.Log[at] != entry);
        return cached.Concat(server.Pending.Select(BlockOf))
            .Concat(applied.Select(entry => new Block(BlockKind.Other, ZabText.Applied(entry.Zxid))));
    }

    private IEnumerable<Block> OnDisk(ZabServer server)
    {
        var disk = server.Disk;
        yield return new(BlockKind.Epoch, ZabText.Epoch(disk.CurrentEpoch));
        if (disk.AcceptedEpoch != disk.CurrentEpoch)
            yield return new(BlockKind.Epoch, ZabText.Promise(disk.AcceptedEpoch));
        foreach (var block in Blocks(server.Synced ?? disk.History)) yield return block;
        if (Setup.AllowsChanges) yield return new(BlockKind.Other, $"{disk.History.Members ?? new(Setup.Members)}");
        if (!disk.HasVote) yield return new(BlockKind.Other, "can't vote");
    }

    private static IEnumerable<Block> Blocks(History history) =>
        ZabText.Entries(history).Select(text => new Block(BlockKind.Entry, text));

    private static Block BlockOf(Write write) => write switch
    {
        AcceptEpoch or EnterEpoch => new(BlockKind.Epoch, ZabText.Of(write)),
        Truncate w => new(BlockKind.Other, w.Zxid == Zxid.Zero ? "cut all" : $"cut after {w.Zxid}"),
        GainVote => new(BlockKind.Other, "may vote"),
        _ => new(BlockKind.Entry, ZabText.Of(write)),
    };
}
