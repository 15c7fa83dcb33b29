using System.Text;
using Org.BouncyCastle.Crypto.Digests;

namespace Reference.Coordination;

/// <summary>Checks whether a client is allowed to read or change a znode. ACLs can use ZooKeeper's schemes
/// <c>world</c>, <c>auth</c>, <c>digest</c>, <c>ip</c>, <c>sasl</c> and <c>x509</c>.</summary>
public static class Access
{
    /// <summary>The identity of a client that has every permission. No ACL can name it, and no client can claim
    /// it.</summary>
    internal static readonly Identity Super = new("super", "");

    /// <summary>Returns whether the ACL gives the client at least one of the wanted permissions.</summary>
    [Rule("COORD-ACL-1")]
    public static bool Allows(AclList acl, Permissions wanted, ImmutableArray<Identity> callers)
    {
        foreach (var entry in acl.Entries)
        {
            if ((entry.Permissions & wanted) == 0) continue;
            if (entry.Scheme == "world") return true;
            foreach (var caller in callers)
                if (caller.Scheme == entry.Scheme && Matches(entry, caller.Id))
                    return true;
        }
        return callers.Contains(Super);
    }

    /// <summary>Validates an ACL that a client wants to set, and returns null if it is invalid. In the returned ACL,
    /// entries with the scheme <c>auth</c> are replaced by the client's authenticated identities.</summary>
    [Rule("COORD-ACL-2")]
    public static AclList? Resolve(AclList acl, ImmutableArray<Identity> callers)
    {
        if (acl.Equals(AclList.Open)) return AclList.Open;
        if (acl.Entries.IsEmpty) return null;

        var entries = ImmutableArray.CreateBuilder<Acl>();
        foreach (var entry in acl.Entries.Distinct())
        {
            if (entry.Scheme != "auth")
            {
                if (!IsValid(entry)) return null;
                entries.Add(entry);
                continue;
            }
            var proven = false;
            foreach (var caller in callers)
            {
                if (!IsProven(caller)) continue;
                proven = true;
                entries.Add(new(entry.Permissions, caller.Scheme, caller.Id));
            }
            if (!proven) return null;
        }
        return new(entries.ToImmutable());
    }

    /// <summary>Returns whether the identities that replace <c>auth</c> would add too much to a request. The leader
    /// checks this first, because a short multi could otherwise make it build gigabytes of ACLs.</summary>
    [Rule("COORD-ACL-2")]
    internal static bool ExpandsTooFar(WriteRequest request, ImmutableArray<Identity> callers)
    {
        const int MaxAddedBytes = 1536 * 1024, BytesAroundId = 16;
        return AuthEntriesIn(request) is > 0 and var count && MaxAddedBytes
            < count * callers.Where(IsProven).Sum(one => BytesAroundId + (long)Encoding.UTF8.GetByteCount(one.Id));

        static int AuthEntriesIn(Request request) => request switch
        {
            CreateRequest r when r.Acl != AclList.Open => r.Acl.Entries.Count(entry => entry.Scheme == "auth"),
            SetAclRequest r => r.Acl.Entries.Count(entry => entry.Scheme == "auth"),
            MultiRequest r => r.Operations.Sum(AuthEntriesIn),
            _ => 0,
        };
    }

    /// <summary>Replaces each password hash in an ACL with <c>x</c>. Otherwise, clients could use the hashes to guess
    /// passwords.</summary>
    [Rule("COORD-ACL-4")]
    public static AclList Mask(AclList acl) =>
        acl.Entries.Any(e => e.Scheme == "digest")
            ? new([.. acl.Entries.Select(e => e.Scheme == "digest" ? e with { Id = UserOf(e.Id) + ":x" } : e)])
            : acl;

    /// <summary>Returns the identity that a client proves with its credentials, or null if the scheme is unknown. For
    /// the scheme <c>digest</c>, the credentials are <c>user:password</c>.</summary>
    [Rule("COORD-ACL-3")]
    public static Identity? Authenticate(string scheme, Blob credentials, string address) => scheme switch
    {
        "digest" => new("digest", Digest(Encoding.UTF8.GetString(credentials.Span))),
        "ip" => new("ip", address),
        _ => null,
    };

    /// <summary>Turns <c>user:password</c> into <c>user:hash</c>, which is the form that ACLs contain. The hash is the
    /// SHA-1 hash of <c>user:password</c> in base64.</summary>
    public static string Digest(string credentials)
    {
        var sha = new Sha1Digest();
        var hash = new byte[sha.GetDigestSize()];
        sha.BlockUpdate(Encoding.UTF8.GetBytes(credentials));
        sha.DoFinal(hash);
        return $"{UserOf(credentials)}:{Convert.ToBase64String(hash)}";
    }

    /// <summary>Returns the user name in a <c>digest</c> identity, which is the part before the first colon.</summary>
    public static string UserOf(string id) => id.IndexOf(':') is >= 0 and var colon ? id[..colon] : id;

    /// <summary>Returns whether an ACL entry applies to a client's id. As in ZooKeeper, the SASL user <c>super</c>
    /// matches every <c>sasl</c> entry.</summary>
    private static bool Matches(Acl entry, string id) => entry.Scheme == "ip"
        ? IpPrefix.Contains(entry.Id, id)
        : id == entry.Id || entry.Scheme == "sasl" && id == "super";

    private static bool IsProven(Identity caller) => caller.Scheme is "digest" or "sasl" or "x509";

    private static bool IsValid(Acl entry) => entry.Scheme switch
    {
        "world" => entry.Id == "anyone",
        "digest" => entry.Id.TrimEnd(':').Split(':').Length == 2,
        "ip" => IpPrefix.IsValid(entry.Id),
        "sasl" => entry.Id.Count(c => c == '@') <= 1,
        "x509" => entry.Id.IndexOf('=') > 0,
        _ => false,
    };
}
