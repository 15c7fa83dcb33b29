using Microsoft.CodeAnalysis;

namespace Reference.Traces;

/// <summary>Generates the methods with which <c>TraceCodec</c> writes and reads values. The attribute <c>Encodes</c>
/// lists the types of these values.</summary>
[Generator]
public sealed class TraceGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var sources = context.SyntaxProvider.ForAttributeWithMetadataName("Reference.Wire.Traces.EncodesAttribute",
            static (_, _) => true,
            static (found, _) => new CodecSource((INamedTypeSymbol)found.TargetSymbol)
                .For(found.Attributes[0].ConstructorArguments[0].Values.Select(v => (INamedTypeSymbol)v.Value!)));
        context.RegisterSourceOutput(sources, static (output, code) => output.AddSource("TraceCodec.g.cs", code));
    }
}
