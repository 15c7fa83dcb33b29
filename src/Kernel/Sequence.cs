using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Reference.Kernel;

/// <summary>Creates a <see cref="Sequence{T}"/> from a collection expression such as <c>[1, 2, 3]</c>.</summary>
public static class Sequence
{
    public static Sequence<T> Create<T>(ReadOnlySpan<T> items)
    {
        var sequence = Sequence<T>.Empty;
        foreach (var item in items) sequence = sequence.Add(item);
        return sequence;
    }
}

/// <summary>An immutable list. Adding or removing items returns a new list, which usually shares memory with the old
/// list.</summary>
/// <remarks>To add, read or remove items costs O(log₃₂ n) or amortised O(1), except for removing many items at the end.
/// Versions of a list share their memory, and each version can grow independently. The list is a trie of blocks with 32
/// items, and its last block is stored apart (Bagwell and Rompf, "RRB-Trees", 2011, without the relaxation).</remarks>
[CollectionBuilder(typeof(Sequence), nameof(Sequence.Create))]
[SuppressMessage("Naming", "CA1710", Justification = "This is the usual name.")]
public sealed class Sequence<T> : IReadOnlyList<T>
{
    private const int Bits = 5, Width = 1 << Bits, Mask = Width - 1;

    public static readonly Sequence<T> Empty = new([], Bits, [], 0, 0);

    private readonly object[] _root;    // the trie: nested arrays, with blocks of 32 items as leaves
    private readonly int _shift;        // index >> _shift selects the child of the root
    private readonly T[] _tail;         // the last block, empty only if the whole sequence is empty
    private readonly int _start;        // how many items at the front of the trie were removed
    private readonly int _end;          // how many items the trie and the tail have, including the removed ones

    private Sequence(object[] root, int shift, T[] tail, int start, int end) =>
        (_root, _shift, _tail, _start, _end) = (root, shift, tail, start, end);

    public int Count => _end - _start;

    public bool IsEmpty => Count == 0;

    public T this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfNegative(index);
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(index, Count);
            var at = index + _start;
            return Block(at)[at & Mask];
        }
    }

    /// <summary>Returns a copy of this sequence that has the new item at its end.</summary>
    public Sequence<T> Add(T item)
    {
        if (_tail.Length < Width) return new(_root, _shift, [.. _tail, item], _start, _end + 1);

        var (root, shift) = Grow(_root, _shift, _end - Width, _tail);
        return new(root, shift, [item], _start, _end + 1);
    }

    /// <summary>Removes the given number of items from the beginning, and returns the new sequence.</summary>
    public Sequence<T> RemoveFirst(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Count);
        if (count == 0) return this;
        if (count == Count) return Empty;
        var start = _start + count;

        // Removed items, and everything they refer to, stay in memory until the sequence is copied.
        return start > Width && start > _end / 4 ? Copy(start, _end) : new(_root, _shift, _tail, start, _end);
    }

    /// <summary>Removes the given number of items from the end, and returns the new sequence.</summary>
    public Sequence<T> RemoveLast(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Count);
        if (count == 0) return this;
        if (count == Count) return Empty;
        return count < _tail.Length
            ? new(_root, _shift, _tail[..^count], _start, _end - count)
            : Copy(_start, _end - count);
    }

    /// <inheritdoc/>
    public IEnumerator<T> GetEnumerator()
    {
        for (var at = _start; at < _end;)
        {
            var block = Block(at);
            for (var i = at & Mask; i < block.Length && at < _end; i++, at++) yield return block[i];
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private T[] Block(int at)
    {
        if (at >= _end - _tail.Length) return _tail;
        var node = _root;
        for (var shift = _shift; shift > Bits; shift -= Bits) node = (object[])node[(at >> shift) & Mask];
        return (T[])node[(at >> Bits) & Mask];
    }

    /// <summary>Copies the items between these positions into a new sequence. The new sequence shares no memory with
    /// the old one.</summary>
    private Sequence<T> Copy(int from, int to)
    {
        object[] root = [];
        T[] tail = [];
        var (shift, end) = (Bits, 0);
        while (from < to)
        {
            if (tail.Length > 0) (root, shift) = Grow(root, shift, end - Width, tail);
            tail = new T[Math.Min(Width, to - from)];
            for (var i = 0; i < tail.Length; i++, from++) tail[i] = Block(from)[from & Mask];
            end += tail.Length;
        }
        return new(root, shift, tail, 0, end);
    }

    /// <summary>Appends a full block of items to the tree that stores the sequence. The tree grows by one level if it
    /// has no room left.</summary>
    private static (object[] Root, int Shift) Grow(object[] root, int shift, int at, T[] block) =>
        at >> Bits < 1 << shift ? (Push(root, shift, at, block), shift) : ([root, Path(shift, block)], shift + Bits);

    private static object[] Push(object[] node, int shift, int at, T[] block)
    {
        var index = (at >> shift) & Mask;
        if (index == node.Length) return [.. node, shift == Bits ? block : Path(shift - Bits, block)];
        var copy = (object[])node.Clone();
        copy[index] = Push((object[])node[index], shift - Bits, at, block);
        return copy;
    }

    private static object[] Path(int shift, T[] block) => shift == Bits ? [block] : [Path(shift - Bits, block)];
}
