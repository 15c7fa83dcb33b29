namespace Reference.Checking.Observed;

/// <summary>Orders keys that begin with a name in the same way on every machine.</summary>
internal static class Ordinal<T> where T : IComparable<T>
{
    public static readonly IComparer<(string, T)> Pairs = Comparer<(string Name, T Second)>.Create((a, b) =>
        string.CompareOrdinal(a.Name, b.Name) is not 0 and var order ? order : a.Second.CompareTo(b.Second));
}
