using Microsoft.CodeAnalysis;

namespace Reference.Fingerprints;

/// <summary>A field or an auto-property.</summary>
internal sealed class Field(ISymbol symbol, ITypeSymbol type, ImmutableArray<string?> omitted)
{
    public ISymbol Symbol { get; } = symbol;

    public ITypeSymbol Type { get; } = type;

    /// <summary>Lists what to leave out when this field is hashed. Each <c>[NotInFingerprint]</c> attribute on the
    /// field adds one entry. The entry "Key" means "don't hash this dictionary's keys", and the entry null means "don't
    /// hash this field at all".</summary>
    public ImmutableArray<string?> Omitted { get; } = omitted;
}

/// <summary>Finds the fields of a type.</summary>
internal static class Fields
{
    /// <summary>Returns whether this is the interface <c>IFingerprinted</c>.</summary>
    public static bool IsFingerprinted(ITypeSymbol type) => type.ToDisplayString() == "Reference.Kernel.IFingerprinted";

    /// <summary>Returns the type and its base classes.</summary>
    public static IEnumerable<INamedTypeSymbol> WithBases(INamedTypeSymbol type)
    {
        for (var next = type; next is { SpecialType: SpecialType.None }; next = next.BaseType) yield return next;
    }

    /// <summary>Returns the fields of a type and of its base classes. The fields are sorted by name, so that the order
    /// of their declarations doesn't matter.</summary>
    public static IEnumerable<Field> Of(INamedTypeSymbol type)
    {
        // In a positional record, [NotInFingerprint] is attached to the parameter, and not to its property.
        var parameters = WithBases(type).SelectMany(t => t.InstanceConstructors).SelectMany(c => c.Parameters)
            .ToLookup(p => p.Name);
        return WithBases(type).SelectMany(t => t.GetMembers()).OfType<IFieldSymbol>().Where(f => !f.IsStatic)
            .Select(f => (Member: f.AssociatedSymbol ?? f, f.Type)).OrderBy(f => f.Member.Name, StringComparer.Ordinal)
            .Select(f => new Field(f.Member, f.Type,
                [.. parameters[f.Member.Name].Append(f.Member).SelectMany(PartsOmitted)]));
    }

    private static IEnumerable<string?> PartsOmitted(ISymbol member) => member.GetAttributes()
        .Where(a => a.AttributeClass?.ToDisplayString() == "Reference.Kernel.NotInFingerprintAttribute")
        .Select(a => a.NamedArguments.FirstOrDefault(n => n.Key == "Part").Value.Value as string);
}
