namespace Reference.Mutation.Making;

/// <summary>Draws a random sample of mutants (small code changes). The sample is spread over all kinds of mutation and
/// all source files.</summary>
internal static class Sample
{
    /// <summary>Picks a random sample of mutants, based on the seed. The method takes one mutant of each kind in turn.
    /// It prefers source files from which it hasn't picked a mutant yet.</summary>
    public static IEnumerable<Mutant> Draw(IEnumerable<Mutant> all, ulong seed, Func<Mutant, bool> compiles)
    {
        var kinds = new Queue<List<Mutant>>(all.OrderBy(m => Mutant.Hash($"{seed} {m.Id}"), StringComparer.Ordinal)
            .GroupBy(m => m.Kind).Select(kind => kind.ToList()));
        var files = new HashSet<string>();
        while (kinds.TryDequeue(out var left))
        {
            while (left.Count > 0)
            {
                var mutant = left.Find(m => !files.Contains(m.File)) ?? left[0];
                left.Remove(mutant);
                if (!compiles(mutant)) continue;
                files.Add(mutant.File);
                kinds.Enqueue(left);
                yield return mutant;
                break;
            }
        }
    }
}
