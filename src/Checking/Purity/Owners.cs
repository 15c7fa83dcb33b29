using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Reference.Checking.Purity;

/// <summary>Tells the user's code, which is examined, from ours and from the platform's.</summary>
internal static class Owners
{
    private static readonly string[] Platform = ["System", "Microsoft", "xunit", "nunit"];

    private static readonly string[] OurProjects =
    [
        "Kernel", "Zab", "Coordination", "Replication", "Checking", "Worlds", "Specifications", "Simulation", "Page",
        "Mutation", "Models", "Labs",
    ];

    private static readonly ConcurrentDictionary<Assembly, Owner> Known = new();

    private enum Owner { Platform, We, User }

    public static bool IsPlatform(this Type type) => OwnerOf(type) == Owner.Platform;

    public static bool IsUsers(this Type type) => OwnerOf(type) == Owner.User;

    private static Owner OwnerOf(Type type) => Known.GetOrAdd(type.Assembly, static assembly =>
        (assembly.GetName().Name ?? "").Split('.') switch
        {
            ["Reference", var project, ..] when OurProjects.Contains(project) => Owner.We,
            [var vendor, ..] when Platform.Contains(vendor) && !RefersToUs(assembly) => Owner.Platform,
            _ => Owner.User,
        });

    /// <summary>A user's assembly may be named like one of the platform's.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Layout.Reason)]
    private static bool RefersToUs(Assembly assembly) => RuntimeFeature.IsDynamicCodeSupported
        && assembly.GetReferencedAssemblies().Any(other => other.Name is "Reference.Kernel" or "Reference.Checking");
}
