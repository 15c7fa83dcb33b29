using System.Globalization;

namespace Reference.Coordination;

/// <summary>The number of a server in the ensemble. Its lowest byte is also the first byte of each session id
/// that the server creates.</summary>
public readonly partial record struct ServerId(int Value) : IComparable<ServerId>, IFingerprinted
{
    /// <inheritdoc/>
    public int CompareTo(ServerId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The id of a client's session. Its first byte comes from the number of the server that created the
/// session.</summary>
public readonly partial record struct SessionId(long Value) : IComparable<SessionId>, IFingerprinted
{
    /// <summary>Means that there is no session, for example in a transaction that no client has requested.</summary>
    public static SessionId None => default;

    /// <inheritdoc/>
    public int CompareTo(SessionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => "0x" + Value.ToString("x", CultureInfo.InvariantCulture);
}

/// <summary>The id of a client's connection to one server.</summary>
/// <remarks>A server never uses an id twice, not even after a restart. A transaction names the connection that waits
/// for the response. If the server restarts before it applies this transaction, another client must not get the
/// response.</remarks>
public readonly partial record struct ConnectionId(long Value) : IComparable<ConnectionId>, IFingerprinted
{
    /// <summary>Stands for no connection.</summary>
    public static ConnectionId None => default;

    /// <inheritdoc/>
    public int CompareTo(ConnectionId other) => Value.CompareTo(other.Value);

    /// <inheritdoc/>
    public override string ToString() => "#" + Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The time when an input arrived, on two clocks. One clock measures timeouts, and the other clock shows the
/// date.</summary>
/// <param name="NowMs">Milliseconds on a clock that never goes back. Session timeouts are measured on this
/// clock.</param>
/// <param name="WallMs">Milliseconds since 1970. The service uses this clock only for the creation and modification
/// times of znodes, and to tell their age.</param>
public readonly partial record struct Moment(long NowMs, long WallMs) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"@{NowMs}");
}
