using System.Runtime.CompilerServices;
using Mono.Cecil;
using Reference.Coyote.Replacements;

namespace Reference.Coyote.Rewriter;

/// <summary>Finds the method that replaces a call, by the rules of <see cref="ReplacesAttribute"/>.</summary>
internal sealed class ReplacementTable : IDisposable
{
    /// <summary>The prefix that finds the replacements for packages.</summary>
    public const string InPackages = nameof(ReplacesAttribute.OnlyInPackages);

    private readonly ModuleDefinition _module = ModuleDefinition.ReadModule(typeof(Control).Assembly.Location);
    private readonly Dictionary<string, MethodDefinition> _bySignature = [];

    public ReplacementTable()
    {
        foreach (var type in _module.Types)
        {
            if (Find(type, nameof(ReplacesAttribute)) is not { } replaces) continue;
            var prefix = replaces.Properties.Any(property => property.Name == InPackages) ? InPackages : "";
            foreach (var method in type.Methods.Where(method => method is { IsPublic: true, IsStatic: true }))
            {
                var parameters = method.Parameters.Select(parameter => parameter.ParameterType).ToList();
                var (owner, own) = Find(method, nameof(ExtensionAttribute)) is null
                    ? ((TypeReference)replaces.ConstructorArguments[0].Value, parameters)
                    : (parameters[0], parameters[1..]);
                _bySignature.Add(Signature(owner, prefix + method.Name, method.GenericParameters.Count, own), method);
            }
        }
    }

    public MethodDefinition MethodOf(Type type, string name) =>
        _module.GetType(type.FullName).Methods.Where(method => method.Name == name)
            .MinBy(method => method.Parameters.Count)!;

    /// <summary>Returns the replacement as <paramref name="caller"/> must name it, or null if there is none.</summary>
    public MethodReference? For(MethodReference call, ModuleDefinition caller, string prefix = "")
    {
        if (!call.DeclaringType.FullName.StartsWith("System.", StringComparison.Ordinal)) return null;
        TypeReference[] arguments =
        [
            .. (call.DeclaringType as GenericInstanceType)?.GenericArguments ?? [],
            .. (call as GenericInstanceMethod)?.GenericArguments ?? [],
        ];
        var name = prefix + (call.Name == ".ctor" ? "New" : call.Name);
        var signature = Signature(call.DeclaringType, name, arguments.Length,
            call.Parameters.Select(parameter => parameter.ParameterType),
            (call.DeclaringType as GenericInstanceType)?.GenericArguments.Count ?? 0);
        if (!_bySignature.TryGetValue(signature, out var replacement)) return null;

        var imported = caller.ImportReference(replacement);
        if (arguments.Length == 0) return imported;
        var instance = new GenericInstanceMethod(imported);
        foreach (var argument in arguments) instance.GenericArguments.Add(argument);
        return instance;
    }

    public void Dispose() => _module.Dispose();

    private static CustomAttribute? Find(ICustomAttributeProvider member, string name) =>
        member.CustomAttributes.FirstOrDefault(attribute => attribute.AttributeType.Name == name);

    private static string Signature(
        TypeReference owner, string name, int arity, IEnumerable<TypeReference> types, int shift = 0) =>
        $"{owner.GetElementType().FullName}.{name}`{arity}({NamesOf(types, shift)})";

    private static string NamesOf(IEnumerable<TypeReference> types, int shift) =>
        string.Join(',', types.Select(type => NameOf(type, shift)));

    /// <param name="shift">The number of the declaring type's type parameters, which a replacement lists first.</param>
    private static string NameOf(TypeReference type, int shift) => type switch
    {
        GenericParameter { Type: GenericParameterType.Method } parameter => $"!{shift + parameter.Position}",
        GenericParameter parameter => $"!{parameter.Position}",
        GenericInstanceType generic => $"{generic.ElementType.FullName}<{NamesOf(generic.GenericArguments, shift)}>",
        ArrayType array => $"{NameOf(array.ElementType, shift)}[]",
        ByReferenceType reference => $"{NameOf(reference.ElementType, shift)}&",
        _ => type.FullName,
    };
}
