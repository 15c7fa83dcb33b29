using System.Collections;

namespace Reference.Worlds.Ensembles;

/// <summary>A list that builds each line of text only when the line is read. This saves time, because most steps of a
/// simulation are never shown.</summary>
internal sealed class LazyLines : IReadOnlyList<string>
{
    private readonly List<Func<string>> _lines = [];

    public int Count => _lines.Count;

    public string this[int index] => _lines[index]();

    public void Add(Func<string> line) => _lines.Add(line);

    public IEnumerator<string> GetEnumerator() => _lines.Select(line => line()).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
