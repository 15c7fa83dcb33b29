namespace Reference.Mutation.Making;

/// <summary>Draws a random sample of mutants that covers all kinds of change and all files.</summary>
internal static class Sample
{
    /// <summary>Shuffles the mutants with the given seed, and then picks one mutant of each <see cref="ChangeKind"/> in
    /// turn. Each pick prefers a file from which no mutant has been picked yet.</summary>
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
