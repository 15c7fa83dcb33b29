using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Reference.Hosting;

/// <summary>Loads the native code that our packages bring for generic methods, such as LINQ over our structs. It fits
/// into no single precompiled assembly, and would be half of what a starting server compiles.</summary>
/// <remarks>That code is valid only beside the very files from which <c>eng/Precompile</c> has made it. So it is named
/// for their hash, and isn't found if one has another version or was rewritten.</remarks>
internal static class PrecompiledCode
{
    public const string Prefix = "Reference.Precompiled.";

    /// <summary>The resource with the methods that a test cluster calls, in their order: for each a byte, which is an
    /// index into <see cref="Projects"/>, and its token.</summary>
    public const string StartOrder = "start-order";

    public static readonly string[] Projects =
        ["Kernel", "Zab", "Coordination", "Replication", "Hosting", "Wire", "Clients", "Ensemble", "Broker", "Testing"];

    private static int _hasLooked;

    public static string NameFor(IEnumerable<Module> modules, Func<Module, string> fileOf)
    {
        long hash = Environment.Version.Major;
        foreach (var module in modules)
            hash = 31 * hash + BitConverter.ToInt64(module.ModuleVersionId.ToByteArray())
                + new FileInfo(fileOf(module)).Length;
        return $"{Prefix}{hash:x16}";
    }

    public static Module[] Modules() =>
        Array.ConvertAll(Projects, project => Assembly.Load($"Reference.{project}").ManifestModule);

    /// <param name="preparesCluster">Whether a spare processor links the code of a test cluster ahead of its use.
    /// </param>
    [UnconditionalSuppressMessage("SingleFile", "IL3000", Justification = "A bundled assembly isn't in the list.")]
    public static void Load(bool preparesCluster = false)
    {
        if (!RuntimeFeature.IsDynamicCodeCompiled || Interlocked.Exchange(ref _hasLooked, 1) == 1) return;
        if (AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") is not string files || !files.Contains(Prefix)) return;
        var modules = Modules();
        if (!Array.TrueForAll(modules, module => File.Exists(FileOf(module)))) return;
        var name = NameFor(modules, FileOf);
        if (!files.Contains(name)) return;

        var code = Assembly.Load(name);
        RuntimeHelpers.RunModuleConstructor(code.ManifestModule.ModuleHandle);
        if (preparesCluster && Environment.ProcessorCount > 1)
            new Thread(() => Prepare(code, modules)) { IsBackground = true, Name = "linking" }.Start();

        static string FileOf(Module module) => module.Assembly.Location;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A trimmed assembly has another hash.")]
    private static void Prepare(Assembly code, Module[] modules)
    {
        using var order = new BinaryReader(code.GetManifestResourceStream(StartOrder)!);
        try
        {
            while (order.BaseStream.ReadByte() is >= 0 and var project)
                RuntimeHelpers.PrepareMethod(modules[project].ModuleHandle.ResolveMethodHandle(order.ReadInt32()));
        }
        catch (Exception error) when (error is IOException or TypeLoadException or MissingMemberException)
        {
            // A dependency is missing. The caller of that method gets the same error, and can report it.
        }
    }
}
