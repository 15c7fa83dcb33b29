using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Reference.Hosting.Tls;

/// <summary>Spells a certificate's name as Java does (RFC 2253), such as <c>CN=a,O=Acme\, Inc.,ST=Berlin</c>. ACLs and
/// mapping rules are written for that form, and .NET's differs.</summary>
internal static class JavaName
{
    private const string Special = ",=+<>#;\"\\", CommonName = "2.5.4.3";

    private static readonly Dictionary<string, string> Keywords = new()
    {
        [CommonName] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["0.9.2342.19200300.100.1.25"] = "DC",
    };

    public static string Of(X500DistinguishedName name)
    {
        try
        {
            var parts = new Stack<string>();
            for (var all = new AsnReader(name.RawData, AsnEncodingRules.BER).ReadSequence(); all.HasData;)
                parts.Push(PartOf(all.ReadSetOf(skipSortOrderValidation: true)));
            return string.Join(',', parts);
        }
        catch (AsnContentException)
        {
            return Hex(name.RawData);
        }
    }

    /// <summary>Returns the most specific common name, or null if there is none.</summary>
    public static string? CommonNameOf(X500DistinguishedName name) => name.EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
        ?.GetSingleElementValue();

    private static string PartOf(AsnReader set)
    {
        List<string> pairs = [];
        while (set.HasData)
        {
            var pair = set.ReadSequence();
            var (type, value) = (pair.ReadObjectIdentifier(), pair.ReadEncodedValue());
            var keyword = Keywords.GetValueOrDefault(type);
            var text = keyword is null ? null : TextOf(value.Span);
            pairs.Add($"{keyword ?? type}={(text is null ? Hex(value.Span) : Escape(text))}");
        }
        return string.Join('+', pairs);
    }

    private static string? TextOf(ReadOnlySpan<byte> value)
    {
        var tag = AsnDecoder.ReadEncodedValue(value, AsnEncodingRules.BER, out var start, out var length, out _);
        if (tag.TagClass != TagClass.Universal || tag.IsConstructed) return null;
        var encoding = (UniversalTagNumber)tag.TagValue switch
        {
            UniversalTagNumber.UTF8String => Encoding.UTF8,
            UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
            UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String or UniversalTagNumber.T61String
                or UniversalTagNumber.GeneralString => Encoding.Latin1,
            _ => null,
        };
        return encoding?.GetString(value.Slice(start, length));
    }

    private static string Escape(string text)
    {
        var (first, end) = (text.Length - text.TrimStart(' ', '\r').Length, text.TrimEnd(' ', '\r').Length);
        return string.Concat(text.Select((c, i) =>
            c == '\0' ? @"\00" : Special.Contains(c) || i < first || i >= end ? $@"\{c}" : $"{c}"));
    }

    private static string Hex(ReadOnlySpan<byte> bytes) => $"#{Convert.ToHexStringLower(bytes)}";
}
