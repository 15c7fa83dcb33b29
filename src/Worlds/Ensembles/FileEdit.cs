using System.Collections.Concurrent;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Worlds.Ensembles;

/// <summary>The voters in the config files before and after an edit, and the rules of servers that start from those
/// files. Each file has 0.0.0.0 in its server's own line.</summary>
internal sealed class FileEdit(
    int[] before, int[] after, Func<PeerSettings, ReconfigSettings, Reconfigurer>? make = null)
{
    private readonly ConcurrentDictionary<(NodeId, bool, bool), Reconfigurer> _rules = [];

    public MemberConfig Before { get; } = new([.. before.Select(id => new NodeId(id))]);

    public MemberConfig After { get; } = new([.. after.Select(id => new NodeId(id))]);

    /// <summary>How many times a client writes, or a server is killed or wiped, while the edit is rolled out.</summary>
    public int Surprises { get; init; }

    /// <param name="self">The server.</param>
    /// <param name="isEdited">Whether its file has the new lines.</param>
    /// <param name="isFounder">Whether its data folder has the old ones.</param>
    public Reconfigurer RulesOf(NodeId self, bool isEdited, bool isFounder) =>
        _rules.GetOrAdd((self, isEdited, isFounder), _ =>
        {
            var voters = (isEdited ? After : Before).Voters;
            var (lines, earlier) = (LinesOf(voters, self), isFounder ? LinesOf(Before.Voters, self) : []);
            var zab = new PeerSettings(self, voters)
            {
                Addresses = lines.Union(earlier).ToImmutableSortedDictionary(line => line.Node, line => line.Value),
            };
            var settings = new ReconfigSettings(lines, Parse)
            {
                EarlierLines = earlier,
                WasEdited = isFounder && !voters.IsSubsetOf(Before.Voters),
                AdmitsUnlisted = false,
            };
            return make?.Invoke(zab, settings) ?? new(new(zab), settings);
        });

    private static ImmutableArray<ServerLine> LinesOf(ImmutableSortedSet<NodeId> voters, NodeId self) =>
        [.. voters.Select(id => Line(id, id == self ? "0.0.0.0" : $"host{id}"))];

    private static ServerLine Line(NodeId id, string host) => new("", id.Value, host, 1, IsObserver: false, null);

    private static ServerLine Parse(KeyValuePair<NodeId, string> address) =>
        Line(address.Key, address.Value[..address.Value.IndexOf(':')]);
}
