namespace Reference.Coyote.Replacements;

/// <summary>Marks a class whose public methods replace those of .NET with the same name and parameters. An extension
/// method replaces an instance method of the type that it extends, and any other a static method of
/// <paramref name="type"/>. <c>New</c> replaces a constructor, and <c>BaseX</c> the call <c>base.X()</c>.</summary>
/// <remarks>Ordinary tests run the rewritten code too, so outside a run a replacement must do what the original does.
/// This assembly isn't rewritten itself.</remarks>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class ReplacesAttribute(Type type) : Attribute
{
    public Type Type => type;

    /// <summary>The same calls in the code of projects fail the test, or have another replacement.</summary>
    public bool OnlyInPackages { get; set; }
}
