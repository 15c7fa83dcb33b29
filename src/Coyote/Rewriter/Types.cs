using Mono.Cecil;

namespace Reference.Coyote.Rewriter;

/// <summary>Questions about types whose assemblies may be missing.</summary>
internal static class Types
{
    private const GenericParameterAttributes AllowsRefStruct = (GenericParameterAttributes)0x20;

    public static TypeDefinition? TryResolve(this TypeReference type)
    {
        try
        {
            return type.Resolve();
        }
        catch (AssemblyResolutionException)
        {
            return null;
        }
    }

    /// <summary>A signature must say whether a type is a struct, which the operand of an instruction doesn't.</summary>
    public static TypeReference ForSignature(this TypeReference type)
    {
        if (type is { IsValueType: false } and not (TypeSpecification or GenericParameter)
            && type.TryResolve() is { IsValueType: true }) type.IsValueType = true;
        return type;
    }

    /// <summary>Only such a type can be any method's type argument.</summary>
    public static bool CanBeBoxed(this TypeReference type) => type switch
    {
        ByReferenceType or PointerType or FunctionPointerType or IModifierType => false,
        { MetadataType: MetadataType.Void or MetadataType.TypedByReference } => false,
        GenericParameter parameter => !parameter.Attributes.HasFlag(AllowsRefStruct),
        ArrayType or { IsPrimitive: true } => true,
        _ => type.TryResolve()?.CustomAttributes.All(it => it.AttributeType.Name != "IsByRefLikeAttribute")
            ?? !type.IsValueType,
    };
}
