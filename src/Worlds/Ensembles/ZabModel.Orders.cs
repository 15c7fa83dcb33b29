using System.Numerics;
using Reference.Checking;

namespace Reference.Worlds.Ensembles;

/// <summary>Skips orders of events at different servers, by stubborn sets (Valmari, "Stubborn sets for reduced state
/// space generation", 1989). spec/exploration.md has the argument.</summary>
public sealed partial class ZabModel
{
    /// <summary>Returns the servers whose moves are enough to try, with a bit for each.</summary>
    private int FirstToMove(Frame f, List<Move> moves)
    {
        var all = (1 << _setup.Servers) - 1;
        if (f.Budgets is not { Crashes: 0, Breaks: 0, LostDisks: 0 }) return all;
        Span<int> awaited = stackalloc int[_setup.Servers];
        awaited.Fill(all);
        foreach (var move in moves)
            if (move.Kind == ZabMoves.Deliver) awaited[move.Owner] &= ~(1 << move.Other);
        for (var size = 1; size < _setup.Servers; size++)
            for (var group = 1; group < all; group++)
                if (BitOperations.PopCount((uint)group) == size && AwaitsNobodyElse(group, awaited)
                    && MayGoFirst(f, group, moves))
                    return group;
        return all;
    }

    /// <summary>Returns the smallest group of up to three servers that has a move, and to which the others can send
    /// nothing that it could take first.</summary>
    internal static int FirstToMove(List<Move> moves, int servers, Func<int, int, bool> reach)
    {
        Span<int> awaited = stackalloc int[servers];
        for (var i = 0; i < servers; i++)
            for (var j = 0; j < servers; j++)
                if (reach(i, j)) awaited[i] |= 1 << j;
        var (all, active) = ((1 << servers) - 1, 0);
        foreach (var move in moves)
        {
            if (move.Kind == ZabMoves.Fire) return all;
            if (move.Kind == ZabMoves.Deliver) awaited[move.Owner] &= ~(1 << move.Other);
            active |= 1 << move.Owner;
        }
        foreach (var group in (ReadOnlySpan<int>)[1, 2, 4, 3, 5, 6])
            if ((group & active) != 0 && AwaitsNobodyElse(group, awaited)) return group;
        return all;
    }

    /// <summary>If a packet waits on each link into a group, the others can only add to the ends of its queues.
    /// </summary>
    private static bool AwaitsNobodyElse(int group, ReadOnlySpan<int> awaited)
    {
        for (var i = 0; i < awaited.Length; i++)
            if (Has(group, i) && (awaited[i] & ~group) != 0) return false;
        return true;
    }

    /// <summary>Returns whether the group's moves do nothing to the others but send, and leave the checker's history
    /// and the limits alone.</summary>
    private bool MayGoFirst(Frame f, int group, List<Move> moves)
    {
        foreach (var move in moves)
        {
            if (!Has(group, move.Owner)) continue;
            var next = f;
            if (!TryTake(ref next, move) || (next.Touched & ~group) != 0) return false;
            if (next.Current.Parts[_historySlot] != f.Current.Parts[_historySlot]) return false;
            if (next.Budgets != f.Budgets || ZabMoves.LimitOf(ref next) is not null) return false;
        }
        return true;
    }

    private static bool Has(int group, int i) => (group >> i & 1) != 0;
}
