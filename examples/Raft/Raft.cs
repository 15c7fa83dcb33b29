using System.Collections.Immutable;
using Reference.Checking.Messaging;
using Reference.Kernel;

namespace Examples.Consensus;

/// <summary>Three servers replicate a register for one client, on a network that loses and repeats messages. The
/// sections are those of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014).</summary>
/// <remarks>To keep the search small, only servers 1 and 2 time out, once each. A leader sends its whole log, and only
/// it applies entries. Nobody crashes.</remarks>
public partial class Raft : Protocol<Node, Message>
{
    protected const int TheClient = 4, Majority = 2, Nobody = 0;
    private const string Empty = "empty";
    private static readonly ImmutableArray<int> Servers = [1, 2, 3];
    private static readonly Command Write = new(1, "tea"), Read = new(2, null);
    private static readonly Server Fresh =
        new(Role.Follower, 0, Nobody, [], 0, [], ImmutableSortedDictionary<int, int>.Empty);

    public Raft() : base(nodes: 4) => (LosesMessages, RepeatsMessages) = (true, true);

    public override string NodeName(int node) => node == TheClient ? "the client" : "server";

    public override Step<Node, Send> Start(int node) => node switch
    {
        TheClient => Ask(Write),
        1 or 2 => new(Fresh, [new(node, new ElectionTimeout())]),
        _ => new(Fresh, []),
    };

    public override Step<Node, Send> Receive(int node, Node state, int from, Message message) => (state, message) switch
    {
        (Client(var awaited), Reply reply) when reply.Number == awaited?.Number => OnReply(reply),
        (Server s, ElectionTimeout) => Stand(node, s).Then(new Send(node, new Resend())),
        (Server s, Resend) => Broadcast(node, s).Then(new Send(node, message)),

        // §5.1: a higher term makes anybody a follower, and a lower one is ignored.
        (Server s, Rpc m) when m.Term > s.Term => Receive(node, InTerm(s, m.Term), from, m),
        (Server s, Rpc m) when m.Term < s.Term => new(s, []),

        (Server s, RequestVote m) when MayVote(s, from, m) =>
            new(s with { VotedFor = from }, [new(from, new Vote(s.Term))]),
        (Server { Role: Role.Candidate } s, Vote) => OnVote(s with { Votes = s.Votes.Add(from) }),
        (Server { Role: Role.Leader } s, Command command) => OnCommand(node, s, command),
        (Server s, Append m) => OnAppend(s with { Role = Role.Follower, Votes = [] }, from, m),
        (Server { Role: Role.Leader } s, Appended m) when m.Length > s.Commit => OnAppended(s, from, m.Length),
        _ => new(state, []),
    };

    /// <summary>§5.2 and §5.4.1: one vote in a term, and none for a candidate with an older log.</summary>
    protected virtual bool MayVote(Server s, int candidate, RequestVote m) =>
        (s.VotedFor == Nobody || s.VotedFor == candidate)
        && (m.LastTerm, m.Length).CompareTo((s.LastTerm, s.Log.Length)) >= 0;

    /// <summary>§8: each command goes through the log, but a repeated one doesn't go in again.</summary>
    protected virtual Step<Node, Send> OnCommand(int node, Server s, Command command) =>
        s.Log.Any(entry => entry.Command.Number >= command.Number) ? new(s, [])
        : Broadcast(node, s with { Log = s.Log.Add(new(s.Term, command)) });

    protected static string ValueAfter(IEnumerable<Entry> entries) =>
        entries.Aggregate(Empty, (value, entry) => entry.Command.Value ?? value);

    private static Server InTerm(Server s, int term) => Fresh with { Term = term, Log = s.Log, Commit = s.Commit };

    private static Step<Node, Send> Stand(int node, Server s) =>
        Broadcast(node, InTerm(s, s.Term + 1) with { Role = Role.Candidate, VotedFor = node, Votes = [node] });

    private static Step<Node, Send> OnVote(Server s) =>
        new(s.Votes.Count >= Majority ? s with { Role = Role.Leader, Votes = [] } : s, []);

    private static Step<Node, Send> Broadcast(int node, Server s) => new(s, s.Role switch
    {
        Role.Candidate => ToServers(node, new RequestVote(s.Term, s.LastTerm, s.Log.Length)),
        Role.Leader when s.LastTerm == s.Term => ToServers(node, new Append(s.Term, s.Log)),
        _ => [],
    });

    /// <summary>§5.3: the leader's entries replace those that differ, but a late message shortens no log.</summary>
    private static Step<Node, Send> OnAppend(Server s, int leader, Append m)
    {
        if (!StartsWith(s.Log, m.Log)) s = s with { Log = m.Log };
        return new(s, [new(leader, new Appended(s.Term, m.Log.Length))]);
    }

    /// <summary>§5.4.2: a majority commits an entry of the leader's own term, and with it all before it.</summary>
    private static Step<Node, Send> OnAppended(Server s, int follower, int length)
    {
        s = s with { Match = s.Match.SetItem(follower, Math.Max(length, s.Match.GetValueOrDefault(follower))) };
        var (entry, copies) = (s.Log[length - 1], 1 + s.Match.Values.Count(match => match >= length));
        if (copies < Majority || entry.Term != s.Term) return new(s, []);

        var reply = new Reply(entry.Command.Number, ValueAfter(s.Log[..length]));
        return new(s with { Commit = length }, [new(TheClient, reply)]);
    }

    private static Step<Node, Send> Ask(Command command) =>
        new(new Client(command), [BeginOperation(command), .. ToServers(TheClient, command)]);

    private static Step<Node, Send> OnReply(Reply reply)
    {
        var done = new Step<Node, Send>(new Client(Awaits: null), [EndOperation(reply)]);
        return reply.Number == Write.Number ? done.Then(_ => Ask(Read)) : done;
    }

    private static ImmutableArray<Send> ToServers(int sender, Message message) =>
        [.. Servers.Remove(sender).Select(server => new Send(server, message))];

    private static bool StartsWith(ImmutableArray<Entry> log, ImmutableArray<Entry> start) =>
        log.Take(start.Length).SequenceEqual(start);
}
