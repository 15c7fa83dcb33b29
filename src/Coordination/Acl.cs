using System.Globalization;

namespace Reference.Coordination;

/// <summary>The permissions that an ACL entry can give. The values are the bits that ZooKeeper's protocol
/// uses.</summary>
[Flags]
public enum Permissions
{
    None = 0,
    /// <summary>The permission to read the znode's data and to list its children.</summary>
    Read = 1,
    /// <summary>The permission to set the znode's data.</summary>
    Write = 2,
    /// <summary>The permission to create children of the znode.</summary>
    Create = 4,
    /// <summary>The permission to delete children of the znode.</summary>
    Delete = 8,
    /// <summary>The permission to set the znode's ACL.</summary>
    Admin = 16,
    All = 31,
}

/// <summary>An identity of a client. For the scheme <c>ip</c>, the id is the client's address. For the scheme
/// <c>digest</c>, the id is a user name and a password hash.</summary>
public sealed partial record Identity(string Scheme, string Id) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() => $"{Scheme}:{Id}";
}

/// <summary>One entry of an access control list. The entry gives permissions to all clients that have the named
/// identity.</summary>
public sealed partial record Acl(Permissions Permissions, string Scheme, string Id) : IFingerprinted
{
    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Scheme}:{Id}:{(int)Permissions}");
}

/// <summary>The access control list of a znode. It says which clients are allowed to read or change the
/// znode.</summary>
public sealed class AclList(ImmutableArray<Acl> entries) : IEquatable<AclList>, IFingerprinted
{
    /// <summary>The ACL that allows everything to everyone.</summary>
    public static readonly AclList Open = new([new(Permissions.All, "world", "anyone")]);

    /// <summary>The ACL that allows everyone to read a znode, and nobody to change it.</summary>
    public static readonly AclList ReadOnly = new([new(Permissions.Read, "world", "anyone")]);

    /// <summary>An ACL without entries. A server refuses to store such an ACL.</summary>
    public static readonly AclList Empty = new([]);

    /// <summary>The entries of the ACL, in the order in which the client sent them.</summary>
    public ImmutableArray<Acl> Entries { get; } = entries;

    public ulong Hash { get; } = HashOf(entries);

    /// <inheritdoc/>
    public bool Equals(AclList? other) =>
        other is not null
        && (ReferenceEquals(this, other)
            || Hash == other.Hash && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan()));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as AclList);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Hash;

    /// <summary>Adds this ACL's precomputed hash to <c>fingerprint</c>, the hash of a whole state.</summary>
    public void AddTo(ref Fingerprint fingerprint) => fingerprint.Add(Hash);

    /// <inheritdoc/>
    public override string ToString() => string.Join(',', Entries);

    private static ulong HashOf(ImmutableArray<Acl> entries)
    {
        var fingerprint = new Fingerprint();
        fingerprint.AddAll(entries);
        return fingerprint.Value;
    }
}
