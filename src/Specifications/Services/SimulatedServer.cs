using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>A server in a simulation: its real code, its real state, and the model that it must agree with.</summary>
internal sealed record SimulatedServer(ServerId Id, Server Core, ServerState State, ServerModel Model)
{
    /// <summary>The timers that the server has set, and that haven't fired yet.</summary>
    public ImmutableArray<Alarm> Timers { get; init; } = [];

    /// <summary>The messages that are on their way to this server, oldest first.</summary>
    public ImmutableArray<(ServerId From, Message Message)> Inbox { get; init; } = [];

    public bool IsActive => Model.Activation is not null;

    public override string ToString() => $"server {Id}";
}
