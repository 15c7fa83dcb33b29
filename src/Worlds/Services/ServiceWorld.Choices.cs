using System.Numerics;
using Reference.Checking;
using Reference.Coordination;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

public sealed partial record ServiceWorld
{
    /// <summary>These four constants are the events that only a user can trigger. The user can drop a message, stop a
    /// server, cut a server's power, or restart a server. In this simulation, a power cut loses nothing on disk, so it
    /// acts like a stop.</summary>
    private const int Drop = Tick + 1, Stop = Tick + 2, CutPower = Tick + 3, StartAgain = Tick + 4;

    /// <summary>A bit mask of the servers that the user has stopped.</summary>
    private uint Down { get; init; }

    private ServiceWorld WithoutLimits() => this with
    {
        Setup = Setup with
        {
            MaxRequests = int.MaxValue,
            Reconnects = int.MaxValue,
            Epochs = int.MaxValue,
            LeaderLosses = int.MaxValue,
            Restarts = int.MaxValue,
            Ticks = int.MaxValue,
        },
    };

    /// <inheritdoc/>
    public IEnumerable<Move> Offer()
    {
        var moves = new List<Move>();
        WithoutLimits().Moves(moves);
        moves.AddRange([.. moves.Where(move => move.Kind == Deliver).Select(move => move with { Kind = Drop })]);
        for (var i = 0; i < Servers.Length; i++)
        {
            if (IsDown(i)) moves.Add(new(StartAgain, i));
            else moves.AddRange(new Move(Stop, i), new Move(CutPower, i));
        }
        return moves.OrderBy(move => move.Kind is SetWatches or StartAgain ? Join : move.Kind);
    }

    /// <inheritdoc/>
    public ServiceWorld? Play(Move move)
    {
        // Accept a join with a snapshot (Detail = 1) even if the server lacks no transaction. Such a join can remain
        // after a failing run has been minimized.
        if (!Offer().Contains(move is { Kind: Join, Detail: 1 } ? move with { Detail = 0 } : move)) return null;
        var (i, world) = (move.Owner, WithoutViolations().WithoutLimits());
        var next = move.Kind switch
        {
            Drop => world.AfterLeaderLoss(ServerThatLeaves(move)),
            Stop or CutPower => world.AfterRestart(i, replayed: 0) with { Down = Down | 1u << i },
            StartAgain => world with { Down = Down & ~(1u << i) },
            _ => world.After(move)!,
        };
        return next.Broken is null && IsStillBrokenIn(next)
            ? next with { Setup = Setup, Broken = Broken, Verdicts = Verdicts }
            : next with { Setup = Setup };
    }

    /// <inheritdoc/>
    public Choice Describe(Move move)
    {
        var (node, from) = (move.Owner + 1, move.Other + 1);
        return move.Kind switch
        {
            SendRequest or Connect or SetWatches => Act(DescribeRequest(move.Owner - Servers.Length, move)),
            Deliver =>
                new(ChoiceKind.Deliver, node, $"“{OldestText(move)}” from server {from} reaches server {node}", from)
                {
                    IsRoutine = Broadcast.Queue(move.Other, move.Owner)[0] is not Forward,
                },
            Drop =>
                new(ChoiceKind.Drop, node, $"“{OldestText(move)}” from server {from} to server {node} is lost", from),
            Commit => Act($"Server {node} commits and applies {ZxidText(Broadcast.Log[Broadcast.Committed].Zxid)}"),
            Join => Act(
                $"Server {node} {(move.Detail == 1 ? "loads a snapshot, and " : "")}follows server "
                    + $"{Broadcast.Leader + 1}",
                isRoutine: true),
            NoticeClose => Act(
                $"Server {node} notices that connection {NumberOf(new(move.Detail)) + 1} of "
                    + $"{View.ClientName(new(move.Detail))} is closed",
                isRoutine: true),
            Fire => Act($"Server {node} {HeartbeatText(Servers[move.Owner])}"),
            Tick => Act($"The clock runs for {ServiceSetup.HeartbeatMs} ms", isRoutine: true),
            Elect =>
                new(Leads(Broadcast.Leader) ? ChoiceKind.OtherFault : ChoiceKind.Act, node, DescribeElection(move)),
            LoseLeader => new(ChoiceKind.OtherFault, node, $"Server {node} leaves epoch {Servers[move.Owner].Epoch}"),
            RestartServer => new(ChoiceKind.OtherFault, node,
                $"Server {node} restarts from a snapshot"
                + (move.Detail == 0 ? "" : $", and finds {move.Detail} of the snapshot's transactions in its log")),
            Stop => new(ChoiceKind.Stop, node, $"Server {node} stops running"),
            CutPower => new(ChoiceKind.CutPower, node, $"Server {node} loses power"),
            _ => new(ChoiceKind.Restart, node, $"Server {node} starts again"),
        };

        Choice Act(string text, bool isRoutine = false) => new(ChoiceKind.Act, node, text) { IsRoutine = isRoutine };
    }

    private string DescribeRequest(int c, Move move)
    {
        if (move.Kind == Connect) return $"Client {Letter(c)} opens a new connection to server {move.Other + 1}";
        var request = move.Kind == SendRequest
            ? Setup.RequestKinds[move.Detail].Make(Clients[c])!
            : Clients[c].RestoreWatches();
        return $"Client {Letter(c)} asks server {Clients[c].Server + 1} to {Purpose(request)}";
    }

    private string DescribeElection(Move move)
    {
        var lost = Broadcast.Log.Skip(Broadcast.Committed + move.Detail).Select(d => ZxidText(d.Zxid)).ToList();
        return $"Server {move.Owner + 1} is elected, and leads epoch {Broadcast.Epoch + 1}"
            + (lost.Count == 0 ? "" : $" without {Words.List(lost)}")
            + (move.Other == 0 ? "" : $", but server {move.Other} doesn't notice");
    }

    private bool IsDown(int i) => (Down >> i & 1) != 0;

    /// <summary>Returns whether an event is impossible because the user has stopped servers that it needs. Commits and
    /// elections require that a majority of the servers be running.</summary>
    private bool NeedsStoppedServer(Move move)
    {
        var absent = BitOperations.PopCount(Down) + (move is { Kind: Elect, Other: > 0 } ? 1 : 0);
        return move.Kind != Tick && IsDown(move.Owner) || move.Kind is Commit or Elect && 2 * absent >= Servers.Length;
    }

    /// <summary>In this simulation, dropping a message breaks the connection between the leader and a follower. Returns
    /// the index of that follower.</summary>
    private int ServerThatLeaves(Move drop) => Leads(drop.Owner) ? drop.Other : drop.Owner;

    /// <summary>Clears the invariant violations of earlier steps, so that they don't affect the checks of the next
    /// step.</summary>
    private ServiceWorld WithoutViolations() => Broken is null ? this : this with
    {
        Broken = null,
        Verdicts = null,
        ClientHistory = ClientHistory with { Violations = ClientHistory.Violations.Clear() },
        ServiceHistory = ServiceHistory with
        {
            DivergedAtZxid = 0,
            RepeatedPath = null,
            StaleReader = SessionId.None,
            Conversations = ServiceHistory.Conversations
                .ToImmutableSortedDictionary(c => c.Key, c => c.Value with { InOrder = true }),
        },
    };

    /// <summary>Call this method when one server's state violates an invariant. Returns true if that server is
    /// unchanged in <c>next</c>, so that the violation still exists. Always false for an invariant that isn't about a
    /// single server.</summary>
    private bool IsStillBrokenIn(ServiceWorld next) =>
        Verdicts?.Server - 1 is { } i && ReferenceEquals(Servers[i], next.Servers[i])
        && Invariants.OfServers.Any(invariant => invariant.Rule == Broken!.Invariant && !invariant.Holds(Servers[i]));
}
