using Reference.Coordination;
using Reference.Hosting.Tls;

namespace Reference.Clients.ZooKeeper;

public sealed record ZooKeeperClientSettings
{
    /// <summary>The addresses of the ensemble's servers, written as <c>host:port,host:port/chroot</c>.</summary>
    public required string Connect { get; init; }

    /// <summary>The session timeout that the client asks for, in milliseconds. The ensemble may choose a different
    /// timeout.</summary>
    public int SessionTimeoutMs { get; init; } = 6000;

    /// <summary>The maximum size of a message that the client accepts from a server, in bytes.</summary>
    public int MaxFrameBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>The credentials that the client sends on each connection. For the scheme <c>digest</c>, the credentials
    /// are <c>user:password</c>.</summary>
    public ImmutableArray<(string Scheme, byte[] Credentials)> Auth { get; init; } = [];

    /// <summary>The id and password of an existing session that the client takes over. If this is null, the client
    /// starts a new session.</summary>
    public (long Id, byte[] Password)? Session { get; init; }

    /// <summary>A function that returns a random number from 0 to n − 1 for the argument n. The client uses it to try
    /// the servers in random order.</summary>
    public Func<int, int> NextRandom { get; init; } = Random.Shared.Next;

    /// <summary>The SASL login for each connection, or null for none. If a server refuses it, the client ends in the
    /// state <see cref="ClientState.AuthFailed"/>.</summary>
    public ZooKeeperLogin? Login { get; init; }

    /// <summary>The stores for connections with TLS, or null for plain connections.</summary>
    internal TlsContext? Tls { get; init; }

    /// <summary>Returns the servers that the client has learnt of, besides those of <see cref="Connect"/>.</summary>
    internal Func<IEnumerable<(string Host, int Port)>>? OtherServers { get; init; }

    /// <summary>Returns the ACL for a new znode at a path, if the request names none.</summary>
    internal Func<string, AclList> DefaultAcl { get; init; } = _ => AclList.Open;
}
