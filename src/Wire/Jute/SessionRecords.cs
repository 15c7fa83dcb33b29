using Reference.Coordination;

namespace Reference.Wire.Jute;

/// <summary>The first message of a client on a connection. The client asks for a new session, or continues an existing
/// session.</summary>
public struct ConnectRequest : IRecord
{
    public int ProtocolVersion;
    public long LastZxidSeen;
    public int TimeOutMs;
    public long SessionId;
    public Blob Password;
    public bool? ReadOnly;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref ProtocolVersion);
        jute.Long(ref LastZxidSeen);
        jute.Int(ref TimeOutMs);
        jute.Long(ref SessionId);
        jute.Buffer(ref Password);
        jute.TrailingBool(ref ReadOnly);
    }
}

/// <summary>The server's response to <see cref="ConnectRequest"/>.
/// Session 0 with timeout 0 means that the server refuses to continue the session.</summary>
public struct ConnectResponse : IRecord
{
    public int ProtocolVersion;
    public int TimeOutMs;
    public long SessionId;
    public Blob Password;
    public bool? ReadOnly;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref ProtocolVersion);
        jute.Int(ref TimeOutMs);
        jute.Long(ref SessionId);
        jute.Buffer(ref Password);
        jute.TrailingBool(ref ReadOnly);
    }
}

/// <summary>The header of every request.</summary>
public struct RequestHeader : IRecord
{
    public int Xid;
    public int Type;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref Xid);
        jute.Int(ref Type);
    }
}

/// <summary>The header of every response. A body follows the header only if the error code is 0.</summary>
public struct ReplyHeader : IRecord
{
    public int Xid;
    public long Zxid;
    public int Error;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref Xid);
        jute.Long(ref Zxid);
        jute.Int(ref Error);
    }
}

/// <summary>The event that a server sends when a watch fires.</summary>
public struct WatcherEvent : IRecord
{
    /// <summary>The code for "connected" in the field <c>State</c>, which describes the client's connection. A server
    /// sends this code in every watch event.</summary>
    public const int Connected = 3;

    public int Type;
    public int State;
    public string? Path;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref Type);
        jute.Int(ref State);
        jute.String(ref Path);
    }
}

/// <summary>The credentials of a client for one authentication scheme.</summary>
public struct AuthPacket : IRecord
{
    public int Type;
    public string? Scheme;
    public Blob Credentials;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Int(ref Type);
        jute.String(ref Scheme);
        jute.Buffer(ref Credentials);
    }
}

/// <summary>The one-shot watches that a client sets again after it has reconnected.</summary>
public struct SetWatchesRecord : IRecord
{
    public long LastZxidSeen;
    public string?[]? Data;
    public string?[]? Exist;
    public string?[]? Child;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Long(ref LastZxidSeen);
        jute.Strings(ref Data);
        jute.Strings(ref Exist);
        jute.Strings(ref Child);
    }
}

/// <summary>All watches that a client sets again after it has reconnected, including persistent ones.</summary>
public struct SetWatches2Record : IRecord
{
    public SetWatchesRecord OneShot;
    public string?[]? Persistent;
    public string?[]? Recursive;

    public void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct
    {
        jute.Record(ref OneShot);
        jute.Strings(ref Persistent);
        jute.Strings(ref Recursive);
    }
}
