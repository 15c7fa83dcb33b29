using System.Collections;

namespace Reference.Worlds;

/// <summary>Makes trails whose lines are formatted only when they are read. A search reads none, and to print a message
/// takes longer than to handle it.</summary>
internal static class Lines
{
    public static IReadOnlyList<string> Of(FormattableString line) => And([], line);

    public static IReadOnlyList<string> And(this IReadOnlyList<string> earlier, FormattableString line) =>
        earlier.And(() => FormattableString.Invariant(line));

    public static IReadOnlyList<string> And(this IReadOnlyList<string> earlier, Func<string> line) =>
        new Joined(earlier, line);

    private sealed class Joined(IReadOnlyList<string> earlier, Func<string> last) : IReadOnlyList<string>
    {
        public int Count { get; } = earlier.Count + 1;

        public string this[int index] => index == Count - 1 ? last() : earlier[index];

        public IEnumerator<string> GetEnumerator() => Enumerable.Range(0, Count).Select(at => this[at]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
