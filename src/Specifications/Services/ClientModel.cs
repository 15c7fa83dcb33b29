using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>The state that <c>ServerModel</c> keeps for one client connection.</summary>
internal sealed record ClientModel(ConnectionId Id, KnownCaller Caller, Blob Password)
{
    public SessionId Session => Caller.Session;

    /// <summary>Whether the server has told the client that its session is valid.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The client's requests that have no response yet, oldest first.</summary>
    public ImmutableArray<Pending> Waiting { get; init; } = [];

    public ImmutableArray<Watch> Watches { get; init; } = [];
}
