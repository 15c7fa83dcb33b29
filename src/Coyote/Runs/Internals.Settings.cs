using System.Runtime.CompilerServices;
using Microsoft.Coyote;

namespace Reference.Coyote.Runs;

/// <summary>The settings that a <see cref="Configuration"/> lets us change, but not read.</summary>
internal static partial class Internals
{
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsMemoryAccessRaceCheckingEnabled")]
    public static extern ref bool ChecksMemory(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsCollectionAccessRaceCheckingEnabled")]
    public static extern ref bool ChecksCollections(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsLockAccessRaceCheckingEnabled")]
    public static extern ref bool ChecksLocks(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsPartiallyControlledConcurrencyAllowed")]
    public static extern ref bool AllowsUncontrolledThreads(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsPartiallyControlledDataNondeterminismAllowed")]
    public static extern ref bool AllowsUncontrolledData(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsSystematicFuzzingEnabled")]
    public static extern ref bool Fuzzes(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "IsSystematicFuzzingFallbackEnabled")]
    public static extern ref bool FallsBackOnFuzzing(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "TestingTimeout")]
    public static extern ref int TimeoutOf(Configuration configuration);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_IsConsoleLoggingEnabled")]
    public static extern bool LogsToConsole(Configuration configuration);
}
