using Reference.Checking;
using static Reference.Worlds.Services.ServiceText;

namespace Reference.Worlds.Services;

public sealed partial record TimedSessions
{
    /// <inheritdoc/>
    /// <remarks>A user can't drop messages in this simulation, because its invariants assume that messages arrive on
    /// time.</remarks>
    public IEnumerable<Move> Offer()
    {
        var moves = new List<Move>();
        WithLimits(moreFaults: 1, maxTicks: int.MaxValue).Moves(moves);
        return moves.OrderBy(move => move.Kind == Ping ? Connect + 1 : move.Kind);
    }

    /// <inheritdoc/>
    public TimedSessions? Play(Move move)
    {
        if (!Offer().Contains(move)) return null;
        var allowed = (this with { Broken = null }).WithLimits(moreFaults: 1, maxTicks: int.MaxValue);
        return allowed.After(move)?.WithLimits(moreFaults: -1, Setup.MaxTicks);
    }

    /// <inheritdoc/>
    public Choice Describe(Move move)
    {
        var (server, from) = (move.Owner + 1, move.Other + 1);
        var (client, name) = (ClientNode(move.Other), $"Client {Letter(move.Other)}");
        Choice choice = move.Kind switch
        {
            Tick => new(ChoiceKind.Act, server, $"The clock of server {server} runs for {SessionSetup.TickMs} ms"),
            Deliver when from == server => new(ChoiceKind.Act, server, $"Server {server} commits its oldest proposal"),
            Deliver => new(ChoiceKind.Deliver, server,
                $"“{Label(Oldest(move))}” from server {from} reaches server {server}", from),
            Heartbeat => new(ChoiceKind.Act, server, $"Server {server} {HeartbeatText(Servers[move.Owner])}"),
            Ping => new(ChoiceKind.Act, client, $"{name} pings server {server}"),
            Connect => new(ChoiceKind.Act, client, $"{name} opens a new connection to server {server}"),
            Elect => new(ChoiceKind.OtherFault, server, $"Server {server} is elected, and leads epoch {Epoch + 1}"),
            _ when move.Detail == 0 => new(ChoiceKind.CutPower, client, $"{name} loses power"),
            _ => new(ChoiceKind.Stop, client, $"{name} stops running"),
        };
        return choice with { IsRoutine = move.Kind <= Ping };
    }

    private TimedSessions WithLimits(int moreFaults, int maxTicks) => this with
    {
        Setup = Setup with { MaxTicks = maxTicks },
        Elections = Math.Max(0, Elections + moreFaults),
        Deaths = Math.Max(0, Deaths + moreFaults),
    };
}
