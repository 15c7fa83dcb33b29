using System.Text;
using Reference.Coordination;
using Reference.Wire.Jute;

namespace Reference.Ensemble.Import;

/// <summary>The znodes and sessions of an Apache folder, while its log is replayed.</summary>
/// <remarks>Apache's tree changes while a snapshot is written, so a snapshot may contain parts of later transactions.
/// Each step here therefore tolerates that it has happened already, or that its znode is gone.</remarks>
internal sealed class ApacheTree
{
    private const int DigestVersion = 2;

    private readonly Dictionary<long, HashSet<string>> _owned = [];

    public Dictionary<string, ApacheZnode> Znodes { get; } = new(StringComparer.Ordinal);

    /// <summary>The timeout of each session, in milliseconds.</summary>
    public Dictionary<long, int> Sessions { get; } = [];

    /// <summary>The last transaction that the tree contains for certain.</summary>
    public long Zxid { get; set; }

    /// <summary>The latest digest of the whole tree that Apache has recorded. Versions before 3.6 record
    /// none.</summary>
    public (long Zxid, long Value)? Digest { get; private set; }

    /// <summary>Returns the tree of a server that has never run.</summary>
    public static ApacheTree New()
    {
        var tree = new ApacheTree();
        foreach (var (path, node) in Tree.Initial.Nodes) tree.Put(path, new() { Data = [], Acl = node.Acl });
        tree.Znodes[Conversion.Config].Aversion = -1;
        return tree;
    }

    public void Put(string path, ApacheZnode znode)
    {
        Remove(path);
        Znodes[path] = znode;
        if (znode.Owner is 0 or Node.ContainerOwner) return;
        if (!_owned.TryGetValue(znode.Owner, out var paths)) _owned[znode.Owner] = paths = [];
        paths.Add(path);
    }

    public void NoteDigest(long zxid, int version, long value)
    {
        if (version == DigestVersion && zxid > 0 && !(Digest?.Zxid > zxid)) Digest = (zxid, value);
    }

    /// <summary>Returns whether the tree has the digest that Apache recorded, or null if there is none.</summary>
    /// <remarks>Java encodes the paths for it in the platform's character set.</remarks>
    public bool? HasItsDigest() => Digest is var (zxid, value) && zxid == Zxid
        ? ((Encoding[])[Encoding.UTF8, Encoding.ASCII, Encoding.Latin1]).Any(encoding => value == Znodes
            .Where(znode => !znode.Key.StartsWith("/zookeeper/", StringComparison.Ordinal))
            .Sum(znode => (long)znode.Value.Digest(znode.Key, encoding)))
        : null;

    /// <summary>Applies a transaction: its session int64, xid int32, zxid int64, time int64 and opcode int32, the
    /// opcode's fields, and from version 3.6 on the digest's version int32 and value int64.</summary>
    /// <exception cref="InvalidDataException">The transaction is malformed, or doesn't follow the last one.</exception>
    public void Replay(byte[] transaction)
    {
        var fields = new JuteStream(new MemoryStream(transaction));
        var (session, _, zxid, wallMs) = (fields.Long(), fields.Int(), fields.Long(), fields.Long());
        var opcode = (Opcode)fields.Int();
        if (zxid <= Zxid) return;
        if (zxid != Zxid + 1 && !new Zab.Zxid(Zxid).IsFollowedBy(new(zxid)))
            throw new InvalidDataException($"the transactions between 0x{Zxid:x} and 0x{zxid:x} are missing");

        const int DigestBytes = sizeof(int) + sizeof(long);
        Apply(opcode, fields, new(session, zxid, wallMs));
        // The paths of ephemeral znodes are optional. Only they would leave more than a digest.
        if (opcode == Opcode.CloseSession && transaction.Length - fields.Position is not (0 or DigestBytes))
            foreach (var path in fields.List(fields.Text)) Delete(path, zxid);
        if (transaction.Length - fields.Position == DigestBytes) NoteDigest(zxid, fields.Int(), fields.Long());
        Zxid = zxid;
    }

    private void Apply(Opcode opcode, JuteStream fields, Stamp at)
    {
        switch (opcode)
        {
            case Opcode.Create or Opcode.Create2 or Opcode.CreateContainer or Opcode.CreateTtl:
                Create(opcode, fields, at);
                break;
            case Opcode.Delete or Opcode.DeleteContainer:
                Delete(fields.Text(), at.Zxid);
                break;
            case Opcode.SetData or Opcode.Reconfig:
                var changed = Znodes.GetValueOrDefault(fields.Text()) ?? new();
                (changed.Data, changed.Version) = (fields.Bytes(), fields.Int());
                (changed.Mzxid, changed.MtimeMs) = (at.Zxid, at.WallMs);
                break;
            case Opcode.SetAcl:
                var guarded = Znodes.GetValueOrDefault(fields.Text()) ?? new();
                (guarded.Acl, guarded.Aversion) = (fields.Acl(), fields.Int());
                break;
            case Opcode.Multi:
                var parts = fields.List(() => (Opcode: (Opcode)fields.Int(), Fields: fields.Bytes() ?? []));
                if (parts.Exists(part => part.Opcode is Opcode.Error or Opcode.Multi)) break;
                foreach (var part in parts) Apply(part.Opcode, new(new MemoryStream(part.Fields)), at);
                break;
            case Opcode.CreateSession:
                Sessions[at.Session] = fields.Int();
                break;
            case Opcode.CloseSession:
                Sessions.Remove(at.Session);
                foreach (var path in _owned.GetValueOrDefault(at.Session)?.ToList() ?? []) Delete(path, at.Zxid);
                break;
            case Opcode.Error:
                fields.Int();
                break;
            case Opcode.Check:
                break;
            default:
                throw new InvalidDataException($"the transaction 0x{at.Zxid:x} has the unknown type {(int)opcode}");
        }
    }

    private void Create(Opcode opcode, JuteStream fields, Stamp at)
    {
        var (path, data, acl) = (fields.Text(), fields.Bytes(), fields.Acl());
        var isEphemeral = opcode is Opcode.Create or Opcode.Create2 && fields.Bool();
        var creations = fields.Int();
        var owner = opcode switch
        {
            Opcode.CreateContainer => Node.ContainerOwner,
            Opcode.CreateTtl => ApacheZnode.TtlMark | fields.Long(),
            _ => isEphemeral ? at.Session : 0,
        };
        if (!Znodes.TryGetValue(Paths.Parent(path), out var parent)) return;

        if (creations > parent.Creations) (parent.Creations, parent.Pzxid) = (creations, at.Zxid);
        Put(path, new()
        {
            Data = data,
            Acl = acl,
            Owner = owner,
            Czxid = at.Zxid,
            Mzxid = at.Zxid,
            Pzxid = at.Zxid,
            CtimeMs = at.WallMs,
            MtimeMs = at.WallMs,
        });
    }

    private void Delete(string path, long zxid)
    {
        Remove(path);
        if (Znodes.TryGetValue(Paths.Parent(path), out var parent)) parent.Pzxid = Math.Max(parent.Pzxid, zxid);
    }

    private void Remove(string path)
    {
        if (!Znodes.Remove(path, out var znode) || !_owned.TryGetValue(znode.Owner, out var paths)) return;
        paths.Remove(path);
        if (paths.Count == 0) _owned.Remove(znode.Owner);
    }

    private readonly record struct Stamp(long Session, long Zxid, long WallMs);
}
