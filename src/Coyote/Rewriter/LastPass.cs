using System.Text.RegularExpressions;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Assemblies;
using Reference.Coyote.Replacements;

namespace Reference.Coyote.Rewriter;

/// <summary>Fixes up the output of Coyote's passes, and marks assemblies that come from packages.</summary>
internal sealed partial class LastPass(ModuleDefinition module, ReplacementTable replacements, bool isPackage)
{
    public void Run()
    {
        if (isPackage) module.Assembly.CustomAttributes.Add(new(Import(typeof(RewrittenPackageAttribute), ".ctor")));
        foreach (var method in module.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody))
            foreach (var instruction in method.Body.Instructions.ToArray())
                if (instruction.Operand is MethodReference call) Correct(method.Body, instruction, call);
    }

    private void Correct(MethodBody body, Instruction instruction, MethodReference call)
    {
        var reported = instruction.Previous?.Operand as string ?? "";
        if (call.Name.StartsWith("ThrowUncontrolled", StringComparison.Ordinal)
            || (call.Name == nameof(Control.ReportData) && call.DeclaringType.Name == nameof(Control)))
        {
            if (Replaced().IsMatch(reported) || (isPackage && HarmlessInPackages().IsMatch(reported)))
                (instruction.OpCode, instruction.Operand) = (OpCodes.Pop, null);
        }
        else if (call is { Name: "Control", DeclaringType.Namespace: "Microsoft.Coyote.Rewriting.Types.Net.Http" })
        {
            // This would swap each HttpClient that a call returns for a copy without its default headers.
            (instruction.OpCode, instruction.Operand) = (OpCodes.Nop, null);
        }
        else if (call.Name == "ThrowIfReturnedTaskNotControlled"
            && reported.StartsWith("System.Net.Http.", StringComparison.Ordinal))
        {
            body.SimplifyMacros();
            body.Prepend(instruction.Previous!, Instruction.Create(OpCodes.Dup),
                Instruction.Create(OpCodes.Call, Import(typeof(HttpRelay), nameof(HttpRelay.TrustIfRelayed))));
            body.OptimizeMacros();
        }
    }

    private MethodReference Import(Type type, string name) => module.ImportReference(replacements.MethodOf(type, name));

    /// <summary>The members of these types that can block have a replacement.</summary>
    [GeneratedRegex(@"^System\.Threading\.(ManualResetEventSlim|ReaderWriterLockSlim)\.")]
    private static partial Regex Replaced();

    [GeneratedRegex(@"^System\.(Guid\.|Diagnostics\.Process\.(Dispose|Refresh|Close)"
        + @"|Threading\.(ExecutionContext|SynchronizationContext|SpinLock(?!\.TryEnter)))")]
    private static partial Regex HarmlessInPackages();
}
