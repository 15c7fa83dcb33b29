namespace Reference.Coordination;

/// <summary>The settings of the ZooKeeper service on one server.</summary>
/// <param name="Me">The number of this server.</param>
public sealed record Settings(ServerId Me)
{
    /// <summary>The shortest session timeout that a client can get, in milliseconds.</summary>
    /// <remarks>By default, this is two ticks, as in ZooKeeper.</remarks>
    public int MinSessionTimeoutMs { get; init; } = 4_000;

    /// <summary>The longest session timeout that a client can get, in milliseconds.</summary>
    /// <remarks>By default, this is twenty ticks, as in ZooKeeper.</remarks>
    public int MaxSessionTimeoutMs { get; init; } = 40_000;

    /// <summary>The interval, in milliseconds, at which a server tells the leader which sessions are active.</summary>
    /// <remarks>By default, this is half a tick. The leader looks for silent sessions at the same interval. Reports can
    /// be late by one interval, so the leader extends each session's timeout by one interval.</remarks>
    public int HeartbeatMs { get; init; } = 1_000;

    /// <summary>The interval, in milliseconds, at which the leader deletes emptied containers and expired TTL
    /// znodes.</summary>
    public int ContainerCheckMs { get; init; } = 60_000;

    /// <summary>The <c>digest</c> identity, as <c>user:hash</c>, that has every permission. Null if there is
    /// none.</summary>
    public string? SuperDigest { get; init; }

    /// <summary>Whether every client of this server has every permission.</summary>
    public bool SkipsAcls { get; init; }

    /// <summary>The maximum number of containers and TTL znodes that the leader deletes in one check.</summary>
    public int MaxDeletionsPerCheck { get; init; } = 10_000;

    /// <summary>After how many milliseconds the leader deletes a container that has never had a child. With 0, it
    /// never does.</summary>
    public long UnusedContainerMs { get; init; }

    /// <summary>Whether this server, as leader, lets clients create znodes with a time to live.</summary>
    public bool AllowsTtl { get; init; }

    /// <summary>Whether this server, as leader, refuses writes that exceed a hard quota.</summary>
    public bool EnforcesQuotas { get; init; }

    /// <summary>The data of <c>/zookeeper/config</c> until the first reconfig.</summary>
    public string Config { get; init; } = "";

    /// <summary>The setting <c>reconfigEnabled</c>: whether clients may send <c>reconfig</c>.</summary>
    public bool AllowsReconfig { get; init; }

    /// <summary>After how many milliseconds without a leader the server becomes read-only. With 0, it never
    /// does.</summary>
    public int ReadOnlyAfterMs { get; init; }

    /// <summary>The largest transaction that this server proposes, as <see cref="EncodedSize"/> measures it.</summary>
    internal int MaxTransactionBytes { get; init; } = int.MaxValue;

    /// <summary>A pure function that returns the size of an encoded transaction, or null if the host has
    /// none.</summary>
    internal Func<Transaction, int>? EncodedSize { get; init; }
}
