using Reference.Coordination;

namespace Reference.Wire.Jute;

/// <summary>Has one method for each type of field in ZooKeeper's protocol. Implementations read, write or measure the
/// fields of a record.</summary>
/// <remarks>The protocol uses the format Jute, whose numbers are big-endian. An int has 4 bytes, a long has 8, and a
/// boolean has 1. A string (in UTF-8) or a buffer begins with an int, which is its length, or −1 for null. A vector
/// begins with an int, which is the number of its elements, or −1 for null.</remarks>
public interface IJute
{
    void Int(ref int value);

    void Long(ref long value);

    /// <summary>One byte. Every value except 0 means true.</summary>
    void Bool(ref bool value);

    /// <summary>An optional boolean at the end of a record. Older clients don't send this field, and the value is then
    /// null.</summary>
    void TrailingBool(ref bool? value);

    void String(ref string? value);

    void Buffer(ref Blob value);

    void Strings(ref string?[]? values);

    void Vector<T>(ref T[]? values) where T : struct, IRecord;

    void Record<T>(ref T value) where T : struct, IRecord;

    /// <summary>The operations of a <c>multi</c> request, or their results. A special item marks the end of the
    /// list.</summary>
    void MultiItems<T>(ref T[]? items) where T : struct, IMultiItem;
}

/// <summary>A record of ZooKeeper's protocol.</summary>
public interface IRecord
{
    /// <summary>Calls a visitor for each field of this record, in the order of ZooKeeper's wire format (Jute).
    /// Depending on its type, the visitor reads the fields, writes them, or adds up their sizes in bytes.</summary>
    void VisitFields<TJute>(ref TJute jute) where TJute : IJute, allows ref struct;
}

/// <summary>An operation of a <c>multi</c> request, or the result of an operation.</summary>
public interface IMultiItem : IRecord
{
    /// <summary>Whether this item is the end marker of a <c>multi</c> request or response.</summary>
    bool Done { get; }

    /// <summary>Turns this item into the end marker of a <c>multi</c> request or response.</summary>
    void MarkAsEnd();
}
