using Mono.Cecil;
using Mono.Cecil.Cil;
using Reference.Hosting;
using MethodBase = System.Reflection.MethodBase;

namespace Reference.Precompile;

/// <summary>The methods of a <see cref="Rehearsal"/> in the order of their first calls: all, and those until the first
/// record is acknowledged.</summary>
internal sealed record Profile(List<MethodBase> All, List<MethodBase> AtStart)
{
    /// <summary>The starting thread is about this far when the one that prepares methods begins.</summary>
    private const int HeadStartPercent = 15;

    /// <summary>Lists the generic methods in the compiler's format MIBC. That is an assembly in which one method loads
    /// the tokens of groups, each after the name of its assembly, and a group loads those of its methods.</summary>
    /// <remarks>The same assembly gets their code, because the compiler skips a method whose type arguments its input
    /// doesn't mention.</remarks>
    public void Write(string home, string file)
    {
        using var module = ModuleDefinition.CreateModule(home, ModuleKind.Dll);
        module.Resources.Add(
            new EmbeddedResource(PrecompiledCode.StartOrder, ManifestResourceAttributes.Public, StartOrder()));
        var (groups, group) = (Define("AssemblyDictionary"), Define("Generics"));
        groups.Emit(OpCodes.Ldstr, $"{home};");
        List(groups, group.Body.Method);
        foreach (var method in All.Where(IsGeneric).Select(module.ImportReference))
            if (!method.FullName.Contains(typeof(Profile).Namespace!) && !method.FullName.Contains("Program/"))
                List(group, method);
        module.Write(file);

        ILProcessor Define(string name)
        {
            module.Types[0].Methods.Add(new(name, MethodAttributes.Static, module.TypeSystem.Void));
            return module.Types[0].Methods[^1].Body.GetILProcessor();
        }
    }

    private byte[] StartOrder()
    {
        var modules = PrecompiledCode.Modules();
        List<byte> order = [];
        foreach (var method in AtStart.Skip(AtStart.Count * HeadStartPercent / 100))
            if (!IsGeneric(method) && Array.IndexOf(modules, method.Module) is >= 0 and var project)
                order.AddRange([(byte)project, .. BitConverter.GetBytes(method.MetadataToken)]);
        return [.. order];
    }

    private static void List(ILProcessor code, MethodReference method)
    {
        code.Emit(OpCodes.Ldtoken, method);
        code.Emit(OpCodes.Pop);
    }

    private static bool IsGeneric(MethodBase method) => method.IsGenericMethod || method.DeclaringType!.IsGenericType;
}
