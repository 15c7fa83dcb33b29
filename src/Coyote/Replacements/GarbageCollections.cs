using Reference.Coyote.Runs;

namespace Reference.Coyote.Replacements;

/// <summary>A run refers to its tasks and to what they touch, so a test for a leak can fail without one.</summary>
[Replaces(typeof(GC))]
internal static class GarbageCollections
{
    public static void Collect() => Collect(GC.MaxGeneration);

    public static void Collect(int generation) => Collect(generation, GCCollectionMode.Default);

    public static void Collect(int generation, GCCollectionMode mode) => Collect(generation, mode, blocking: true);

    public static void Collect(int generation, GCCollectionMode mode, bool blocking)
    {
        Run.Current?.HasCollectedGarbage = true;
        GC.Collect(generation, mode, blocking);
    }

    public static void Collect(int generation, GCCollectionMode mode, bool blocking, bool compacting)
    {
        Run.Current?.HasCollectedGarbage = true;
        GC.Collect(generation, mode, blocking, compacting);
    }
}
