using System.Diagnostics.CodeAnalysis;

namespace Reference.Checking;

/// <summary>Wraps the type of a state machine, so that simulations can instantiate it by reflection. The wrapper
/// prevents the Native AOT compiler from removing the type's constructors.</summary>
public sealed class CoreClass([DynamicallyAccessedMembers(CoreClass.Constructors)] Type type)
{
    public const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    [DynamicallyAccessedMembers(Constructors)]
    public Type Type { get; } = type;

    public string Name => Type.Name;

    public static implicit operator CoreClass([DynamicallyAccessedMembers(Constructors)] Type type) => new(type);
}
