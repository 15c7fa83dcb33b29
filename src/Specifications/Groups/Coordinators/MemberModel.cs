using Reference.Replication.Groups;

namespace Reference.Specifications.Groups.Coordinators;

/// <summary>The state of one group member in the model of a coordinator.</summary>
internal sealed record MemberModel(string Id, string? Instance)
{
    public string Id { get; set; } = Id;

    public (string Id, string Host) Client { get; private set; }

    public (int SessionMs, int RebalanceMs) Timeouts { get; private set; }

    public ImmutableArray<GroupProtocol> Protocols { get; private set; } = [];

    public Opaque Assignment { get; set; }

    /// <summary>The member's JoinGroup or SyncGroup request that has no response yet, or null.</summary>
    public GroupRequest? Waiting { get; set; }

    /// <summary>The time, in milliseconds, at which the group coordinator last restarted this member's session
    /// timeout.</summary>
    public long SeenMs { get; set; }

    public long SessionEndMs => SeenMs + Timeouts.SessionMs;

    public bool HasJoined => Waiting is JoinRequested;

    public static MemberModel Restored(StoredMember stored, string protocol, long nowMs) =>
        new(stored.Id, stored.Instance)
        {
            Client = (stored.ClientId, stored.ClientHost),
            Timeouts = (stored.SessionTimeoutMs, stored.RebalanceTimeoutMs),
            Protocols = [new(protocol, stored.Subscription)],
            Assignment = stored.Assignment,
            SeenMs = nowMs,
        };

    /// <summary>Updates this group member with the settings from its JoinGroup request, and remembers that the request
    /// needs a response.</summary>
    public void Join(JoinRequested join, long nowMs)
    {
        Client = (join.ClientId, join.ClientHost);
        Timeouts = (join.SessionTimeoutMs, join.RebalanceTimeoutMs);
        Protocols = join.Protocols;
        Waiting = join with { Member = Id };
        SeenMs = nowMs;
    }

    public bool Supports(string protocol) => Protocols.Any(p => p.Name == protocol);

    public Opaque Subscription(string? protocol) => Protocols.FirstOrDefault(p => p.Name == protocol).Metadata;

    public StoredMember Stored(string? protocol) => new(Id, Instance, Client.Id, Client.Host, Timeouts.SessionMs,
        Timeouts.RebalanceMs, Subscription(protocol), Assignment);
}
