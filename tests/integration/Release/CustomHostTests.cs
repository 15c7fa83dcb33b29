using System.Reflection;
using System.Runtime.Loader;

namespace Reference.Integration.Release;

/// <summary>Tests that user code that drives our state machines keeps working, even if it throws on any alarm or effect
/// that the last release didn't have.</summary>
public sealed class CustomHostTests
{
    public static TheoryData<Type> Hosts => [typeof(CustomZabHost), typeof(CustomKafkaHosts)];

    [Theory, MemberData(nameof(Hosts))]
    public void User_code_that_drives_the_state_machines_runs_on_this_build(Type host) => Assert.Null(FailureOf(host));

    [Theory, MemberData(nameof(Hosts)), Trait("Tier", "Nightly")]
    public async Task User_code_that_drives_the_state_machines_runs_on_the_last_release(Type host)
    {
        var release = new ReleasedLibraries((await ReleasedBuild.Last).Folder);

        Assert.Null(FailureOf(release.LoadFromAssemblyPath(host.Assembly.Location).GetType(host.FullName!)!));
        Assert.Contains(release.Assemblies, loaded => loaded.GetName().Name == "Reference.Kernel");
    }

    private static Exception? FailureOf(Type host) => Record.Exception(host.GetMethod("Run")!.CreateDelegate<Action>());

    private sealed class ReleasedLibraries(string folder) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName name) => name.Name switch
        {
            "Reference.Kernel" or "Reference.Zab" or "Reference.Coordination" or "Reference.Replication" =>
                LoadFromAssemblyPath(Path.Combine(folder, $"{name.Name}.dll")),
            // Our module initializer sets this library's resolver, which works only once for each copy.
            "Confluent.Kafka" => LoadFromAssemblyPath(typeof(Confluent.Kafka.Library).Assembly.Location),
            _ => null,
        };
    }
}
