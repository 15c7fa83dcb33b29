using System.Globalization;

namespace Reference.Coordination;

/// <summary>Functions for the IP addresses in ACLs, such as <c>10.1.0.0/16</c> or <c>::1</c>.</summary>
public static class IpPrefix
{
    /// <summary>Returns whether a text is an IP address, with or without a prefix length such as <c>/16</c>.</summary>
    public static bool IsValid(string prefix) => Parse(prefix, out _, out _);

    /// <summary>Returns whether an IP address belongs to a network. For example, the network <c>10.1.0.0/16</c>
    /// contains the address <c>10.1.2.3</c>.</summary>
    [Rule("COORD-ACL-5")]
    public static bool Contains(string prefix, string address)
    {
        if (!Parse(prefix, out var wanted, out var bits)) return false;
        if (Address(address) is not { } actual || actual.Length != wanted.Length) return false;
        var whole = bits / 8;
        if (!wanted.AsSpan(0, whole).SequenceEqual(actual.AsSpan(0, whole))) return false;
        return bits % 8 == 0 || (wanted[whole] ^ actual[whole]) >> (8 - bits % 8) == 0;
    }

    private static bool Parse(string prefix, out byte[] address, out int bits)
    {
        var slash = prefix.IndexOf('/');
        address = Address(slash < 0 ? prefix : prefix[..slash]) ?? [];
        bits = address.Length * 8;
        if (address.Length == 0) return false;
        if (slash < 0) return true;
        return int.TryParse(prefix.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out bits)
            && bits <= address.Length * 8;
    }

    /// <summary>Returns the 4 or 16 bytes of an IP address, or null if the text isn't an address. For the IPv6 address
    /// <c>::ffff:10.1.2.3</c>, returns the 4 bytes of <c>10.1.2.3</c>.</summary>
    private static byte[]? Address(string text)
    {
        var zone = text.IndexOf('%');
        if (zone >= 0) text = text[..zone];
        return text.Contains(':') ? Unmapped(Version6(text)) : Version4(text);
    }

    private static byte[]? Version4(string text)
    {
        var parts = text.Split('.');
        if (parts.Length != 4) return null;
        var bytes = new byte[4];
        for (var i = 0; i < 4; i++)
            if (!byte.TryParse(parts[i], NumberStyles.None, CultureInfo.InvariantCulture, out bytes[i])) return null;
        return bytes;
    }

    private static byte[]? Version6(string text)
    {
        var gap = text.IndexOf("::", StringComparison.Ordinal);
        if (text[..text.LastIndexOf(':')].Contains('.')) return null; // only the end can be an IPv4 address
        var head = Groups(gap < 0 ? text : text[..gap]);
        var tail = gap < 0 ? [] : Groups(text[(gap + 2)..]);
        if (head is null || tail is null || (gap < 0 ? head.Length != 16 : head.Length + tail.Length > 14)) return null;
        var bytes = new byte[16];
        head.CopyTo(bytes, 0);
        tail.CopyTo(bytes, 16 - tail.Length);
        return bytes;
    }

    /// <summary>Returns the bytes of a part of an IPv6 address, such as <c>fe80:1:2</c>. Returns null if the text isn't
    /// valid.</summary>
    /// <remarks>The text may end with a dotted IPv4 address, as in <c>ffff:10.1.2.3</c>.</remarks>
    private static byte[]? Groups(string text)
    {
        if (text.Length == 0) return [];
        var bytes = ImmutableArray.CreateBuilder<byte>(16);
        foreach (var part in text.Split(':'))
        {
            if (part.Contains('.'))
            {
                if (Version4(part) is not { } last) return null;
                bytes.AddRange(last);
                continue;
            }
            if (part.Length > 4
                || !ushort.TryParse(part, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var group))
                return null;
            bytes.Add((byte)(group >> 8));
            bytes.Add((byte)group);
        }
        return [.. bytes];
    }

    private static byte[]? Unmapped(byte[]? bytes) =>
        bytes is [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, ..] ? bytes[12..] : bytes;
}
