using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Reference.Chaos;

/// <summary>Describes a test producer and the records that it sends.</summary>
/// <param name="Id">The producer's index in the list of producers.</param>
/// <param name="Topic">The only topic to which the producer writes.</param>
/// <param name="Keys">The number of different keys, or 0 if the records have no keys.</param>
/// <param name="IsIdempotent">Whether the producer is idempotent, so that no record may be stored twice.</param>
/// <param name="IsCompacted">Whether the topic is compacted. A record may then be removed when a later record has the
/// same key.</param>
public sealed record ProducerProfile(int Id, string Topic, int Keys, bool IsIdempotent, bool IsCompacted = false);

/// <summary>Creates the records that test producers send. The producer's id and the record's number determine the key
/// and the value.</summary>
public static class NumberedRecord
{
    private const int LongestFiller = 300;
    private const string Letters = "abcdefghijklmnopqrstuvwxyz234567";

    /// <summary>Returns the value of a record: text such as <c>producer 3 record 17</c>, and then some letters. The
    /// same record always has the same letters.</summary>
    public static byte[] Value(int producer, int number)
    {
        var text = new StringBuilder().Append(CultureInfo.InvariantCulture, $"producer {producer} record {number} ");
        var random = Mix((uint)producer << 27 ^ (uint)number);
        for (var letters = random % LongestFiller; letters > 0; letters--)
        {
            random = random * 1664525 + 1013904223;
            text.Append(Letters[(int)(random >> 27)]);
        }
        return Encoding.ASCII.GetBytes(text.ToString());
    }

    /// <summary>Picks one of a test producer's keys by hashing the record's number. Returns the zero-based index of
    /// that key, or −1 if the producer uses no keys.</summary>
    public static int KeyIndex(ProducerProfile producer, int number) =>
        producer.Keys == 0 ? -1 : (int)(Mix((uint)number) % (uint)producer.Keys);

    /// <summary>Returns the record's key, or null if the producer's records have no keys.</summary>
    public static byte[]? Key(ProducerProfile producer, int number) =>
        producer.Keys == 0 ? null
            : Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"key {KeyIndex(producer, number)}"));

    /// <summary>Reads the producer's id and the record's number from the value of a test record. Returns false if the
    /// value doesn't contain them.</summary>
    public static bool TryRead(ReadOnlySpan<byte> value, out int producer, out int number)
    {
        number = 0;
        return TakeNumber(ref value, "producer "u8, out producer) && TakeNumber(ref value, " record "u8, out number);
    }

    private static bool TakeNumber(ref ReadOnlySpan<byte> value, ReadOnlySpan<byte> word, out int number)
    {
        number = 0;
        if (!value.StartsWith(word) || !Utf8Parser.TryParse(value[word.Length..], out number, out var length))
            return false;
        value = value[(word.Length + length)..];
        return number >= 0;
    }

    private static uint Mix(uint bits)
    {
        bits = (bits ^ (bits >> 16)) * 0x7feb352d;
        bits = (bits ^ (bits >> 15)) * 0x846ca68b;
        return bits ^ (bits >> 16);
    }
}
