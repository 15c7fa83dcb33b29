using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>A simulated server. It consists of the production state machine, that machine's current state, and a model
/// that specifies the expected behavior.</summary>
internal sealed record SimulatedServer(ServerId Id, Server Core, ServerState State, ServerModel Model)
{
    /// <summary>The timers that the server has set, and that haven't fired yet.</summary>
    public ImmutableArray<Alarm> Timers { get; init; } = [];

    /// <summary>The messages that are on their way to this server, oldest first.</summary>
    public ImmutableArray<(ServerId From, Message Message)> Inbox { get; init; } = [];

    public bool IsActive => Model.Activation is not null;

    public override string ToString() => $"server {Id}";
}
