namespace Reference.Mutation.Making;

/// <summary>Draws a random sample of mutants (small code changes). The sample is spread over all kinds of mutation and
/// all source files.</summary>
internal static class Sample
{
    /// <summary>Picks deliberate code changes (mutants) in a random order, and skips those that don't compile. For
    /// variety, the method cycles through the kinds of change, and prefers source files that it hasn't picked
    /// yet.</summary>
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
