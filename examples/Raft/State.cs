using System.Collections.Immutable;

namespace Examples.Consensus;

public abstract record Node;

/// <summary><c>Match</c> is the length of the leader's log that each follower has confirmed.</summary>
public sealed record Server(
    Role Role, int Term, int VotedFor, ImmutableArray<Entry> Log, int Commit,
    ImmutableSortedSet<int> Votes, ImmutableSortedDictionary<int, int> Match) : Node
{
    public int LastTerm => Log.IsEmpty ? 0 : Log[^1].Term;
}

/// <summary>The client writes, and then reads.</summary>
public sealed record Client(Command? Awaits) : Node;

public enum Role { Follower, Candidate, Leader }

public sealed record Entry(int Term, Command Command)
{
    public override string ToString() => $"{Term}: {Command}";
}

public abstract record Message;

// A server sends these two to itself, so they can happen at any time.
public sealed record ElectionTimeout : Message;
public sealed record Resend : Message;

public abstract record Rpc(int Term) : Message;
public sealed record RequestVote(int Term, int LastTerm, int Length) : Rpc(Term);
public sealed record Vote(int Term) : Rpc(Term);
public sealed record Append(int Term, ImmutableArray<Entry> Log) : Rpc(Term);
public sealed record Appended(int Term, int Length) : Rpc(Term);

/// <summary>Writes a value to the register, or reads it if there is none. A client numbers its commands.</summary>
public sealed record Command(int Number, string? Value) : Message
{
    public override string ToString() => Value is null ? "read" : $"write {Value}";
}

/// <summary>Carries the register's value after a command.</summary>
public sealed record Reply(int Number, string Value) : Message
{
    public override string ToString() => $"“{Value}”";
}
