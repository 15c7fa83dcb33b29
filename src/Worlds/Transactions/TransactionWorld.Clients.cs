using Reference.Checking.Observed;
using Reference.Replication.Transactions;

namespace Reference.Worlds.Transactions;

/// <summary>The steps of the producers.</summary>
internal sealed partial record TransactionWorld
{
    private bool CanSend(int client) => _clients[client] is { IsAtWork: true, IsWaiting: false } sender
        && (sender.Stage != ClientStage.Fetching || FetchOffset(requiresStable: true) is not null);

    private TransactionWorld OnSend(int client, int choice)
    {
        var sender = Deciding(client, choice);
        return With(client, sender with { IsWaiting = true }).Noting(client).Receive(sender.Request(client, _setup));
    }

    /// <summary>The producer's request is late, so the producer repeats it on a new connection. After a batch, it may
    /// abort instead.</summary>
    private TransactionWorld OnDelay(int client, int choice)
    {
        var sender = Deciding(client, choice);
        var givesUp = sender.Stage == ClientStage.Writing && choice == Aborts;
        return With(client, givesUp ? sender.GiveUp(mayArrive: true) : sender.Reconnect()).Noting(client)
            .Sending(sender.Request(client, _setup) with { IsLate = true });
    }

    private TransactionWorld OnRestart(int client) => With(client, _clients[client] with
    {
        Stage = ClientStage.Initializing,
        Transaction = _setup.Transactions - 1,
        Generation = _clients[0].Generation,
    });

    private TransactionWorld OnResponse(int client, short error, ProducerIdentity granted)
    {
        var (before, world) = (_clients[client], this);
        var after = before.After(error, granted, _setup);
        if (error == 0 && before is { Stage: ClientStage.Ending, Commits: true })
            world = world.Seeing(LogEntry.KeyOf(client, before.Transaction), Sighting.CommitAcknowledged);
        if (after.Stage == ClientStage.Stopped) world = world.Reaching(Fenced);
        if (before.Producer.Id >= 0 && after.Producer.Id != before.Producer.Id) world = world.Reaching(NewProducerId);
        return (after.Producer == before.Producer ? world : world.JudgeGrant(client, after.Producer))
            .With(client, after);
    }

    private SimulatedClient Deciding(int client, int choice) =>
        _clients[client] is { Stage: ClientStage.Ending, Commits: null } undecided
            ? undecided with { Commits = choice == GoesOn }
            : _clients[client];

    private TransactionWorld Noting(int client) => _clients[client] is { Commits: true } sender
        ? Seeing(LogEntry.KeyOf(client, sender.Transaction), Sighting.CommitRequested)
        : this;

    private TransactionWorld With(int index, SimulatedClient client) =>
        this with { _clients = _clients.SetItem(index, client) };
}
