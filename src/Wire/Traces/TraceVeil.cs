using System.Text;
using Org.BouncyCastle.Crypto.Digests;
using Reference.Coordination;

namespace Reference.Wire.Traces;

/// <summary>Replaces the secrets in what an ensemble server records by stand-ins, on which its cores decide the
/// same.</summary>
/// <remarks>The service only measures data, so that becomes zeros. It only compares passwords and hashes, so those
/// become hashes under a key that is never stored. ZAB doesn't look at its payloads at all.</remarks>
/// <param name="hidesAll">Whether to hide all data and the passwords of sessions too, and not only Kafka's credentials
/// and the ids of the scheme <c>digest</c>.</param>
/// <param name="key">Up to 64 bytes that nobody can predict.</param>
internal sealed class TraceVeil(bool hidesAll, byte[] key)
{
    private const int PasswordBytes = 16;

    /// <summary>Whether anything was replaced so far.</summary>
    public bool HasHidden { get; private set; }

    /// <summary>Returns an input, or a value from which a core starts, without its secrets.</summary>
    [Rule("SEC-ZK-12")]
    public object Hide(object value) => value switch
    {
        Input input => Hide(input),
        Settings { SuperDigest: { } id } settings => settings with { SuperDigest = HideId("digest", id) },
        ServiceState state => Hide(state),
        Zab.Proposed i => i with { Txn = Hide(i.Txn) },
        Zab.Received { Message: Zab.Propose m } i => i with { Message = m with { Txn = Hide(m.Txn) } },
        Zab.Received { Message: Zab.Snap m } i => i with { Message = m with { Content = Hide(m.Content) } },
        Zab.Durable { History: var history } durable => durable with
        {
            History = history with { Entries = [.. history.Entries.Select(e => e with { Txn = Hide(e.Txn) })] },
        },
        _ => value,
    };

    private Input Hide(Input input) => input switch
    {
        ConnectRequested i when hidesAll => Server.WithStandIns(i, HidePassword),
        Requested i => i with { Request = Hide(i.Request) },
        Received { Message: Forward m } i =>
            i with { Message = m with { Identities = Hide(m.Identities), Request = Hide(m.Request) } },
        Received { Message: Revalidate m } i => i with { Message = m with { Password = HidePassword(m.Password) } },
        Delivered i => i with { Transaction = i.Transaction with { Operation = Hide(i.Transaction.Operation) } },
        Restored i => i with { Service = Hide(i.Service) },
        _ => input,
    };

    private Request Hide(Request request) => request switch
    {
        WriteRequest write => Hide(write),
        AuthRequest { Outcome: { } o } r => r with { Outcome = o with { Proven = Hide(o.Proven) } },
        _ => request,
    };

    private WriteRequest Hide(WriteRequest request) => request switch
    {
        CreateRequest r => r with { Data = HideData(r.Path, r.Data), Acl = Hide(r.Acl) },
        SetDataRequest r => r with { Data = HideData(r.Path, r.Data) },
        SetAclRequest r => r with { Acl = Hide(r.Acl) },
        MultiRequest r => r with { Operations = [.. r.Operations.Select(Hide)] },
        OpenSessionRequest r => r with { Password = HidePassword(r.Password) },
        _ => request,
    };

    private Operation Hide(Operation operation) => operation switch
    {
        Create o => o with { Data = HideData(o.Path, o.Data), Acl = Hide(o.Acl) },
        SetData o => o with { Data = HideData(o.Path, o.Data) },
        SetAcl o => o with { Acl = Hide(o.Acl) },
        Multi o => o with { Operations = [.. o.Operations.Select(Hide)] },
        CreateSession o => o with { Password = HidePassword(o.Password) },
        _ => operation,
    };

    private ServiceState Hide(ServiceState state) => ServiceState.Restore(
        state.Tree.Nodes.Select(pair => KeyValuePair.Create(pair.Key, Hide(pair.Key, pair.Value))),
        state.Sessions.Select(
            pair => KeyValuePair.Create(pair.Key, pair.Value with { Password = HidePassword(pair.Value.Password) })),
        state.LastZxid);

    private Node Hide(string path, Node n) => new(HideData(path, n.Data), Hide(n.Acl), n.Czxid, n.Mzxid, n.Pzxid,
        n.CtimeMs, n.MtimeMs, n.Version, n.Aversion, n.Creations, n.EphemeralOwner);

    private AclList Hide(AclList acl) => acl.Entries.Any(entry => HasSecret(entry.Scheme))
        ? new([.. acl.Entries.Select(entry => entry with { Id = HideId(entry.Scheme, entry.Id) })])
        : acl;

    private ImmutableArray<Identity> Hide(ImmutableArray<Identity> identities) =>
        [.. identities.Select(one => one with { Id = HideId(one.Scheme, one.Id) })];

    /// <summary>A payload is a transaction or a snapshot, in which paths and schemes are plain text.</summary>
    private Zab.Payload Hide(Zab.Payload payload)
    {
        var bytes = payload.Bytes.Span;
        var isSecret = hidesAll || bytes.IndexOf("/config/users/"u8) >= 0 || bytes.IndexOf("/config/brokers/"u8) >= 0
            || bytes.IndexOf("/config/brokers.secret"u8) >= 0 || bytes.IndexOf("digest"u8) >= 0;
        return isSecret && !bytes.IsEmpty ? new(StandInFor(bytes)) { Members = payload.Members } : payload;
    }

    /// <summary>The service reads the znodes of quotas, so those keep their data.</summary>
    private Blob HideData(string path, Blob data)
    {
        var isSecret = hidesAll
            ? !path.StartsWith("/zookeeper/", StringComparison.Ordinal)
            : path.Contains("/config/users/", StringComparison.Ordinal)
                || path.Contains("/config/brokers/", StringComparison.Ordinal)
                || path.EndsWith("/config/brokers.secret", StringComparison.Ordinal);
        if (!isSecret || data.Length == 0) return data;
        HasHidden = true;
        return Blob.Wrap(new byte[data.Length]);
    }

    private Blob HidePassword(Blob password) => hidesAll ? Blob.Wrap(StandInFor(password.Span)) : password;

    /// <summary>Keeps the colons, by which the service judges whether an id is valid.</summary>
    private string HideId(string scheme, string id) => HasSecret(scheme)
        ? string.Join(':', id.Split(':').Select(
            part => part.Length == 0 ? part : Convert.ToHexStringLower(StandInFor(Encoding.UTF8.GetBytes(part)))))
        : id;

    /// <summary>The id of the scheme <c>auth</c> is ignored, but users of zkCli put their password there.</summary>
    private static bool HasSecret(string scheme) => scheme is "digest" or "auth";

    private byte[] StandInFor(ReadOnlySpan<byte> secret)
    {
        HasHidden = true;
        var (hash, standIn) = (new Blake2bDigest(key, PasswordBytes, null, null), new byte[PasswordBytes]);
        hash.BlockUpdate(secret);
        hash.DoFinal(standIn);
        return standIn;
    }
}
