using System.Diagnostics.CodeAnalysis;

namespace Reference.Checking;

/// <summary>The class of a state machine that a simulation creates by reflection. This wrapper tells the native
/// compiler to keep the constructors of the class.</summary>
public sealed class CoreClass([DynamicallyAccessedMembers(CoreClass.Constructors)] Type type)
{
    public const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    [DynamicallyAccessedMembers(Constructors)]
    public Type Type { get; } = type;

    public string Name => Type.Name;

    public static implicit operator CoreClass([DynamicallyAccessedMembers(Constructors)] Type type) => new(type);
}
