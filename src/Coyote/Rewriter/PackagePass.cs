using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Replacements;

namespace Reference.Coyote.Rewriter;

/// <summary>Rewrites calls that Coyote would reject in user code, because users can't change a package.</summary>
internal sealed class PackagePass(MethodBody body, ReplacementTable replacements)
{
    public void Run()
    {
        body.SimplifyMacros();
        foreach (var instruction in body.Instructions.ToArray())
        {
            if (instruction is not { OpCode.FlowControl: FlowControl.Call, Operand: MethodReference call }) continue;
            if (ReplacementOf(instruction, call) is { } replacement)
                (instruction.OpCode, instruction.Operand) = (OpCodes.Call, replacement);
            else if (call is { DeclaringType.FullName: "System.Threading.SpinLock", Name: "Enter" or "Exit" })
                body.Append(instruction, CallTo(call.Name));
        }
        body.OptimizeMacros();
    }

    /// <summary>A call to a base class constructor is never replaced.</summary>
    private MethodReference? ReplacementOf(Instruction instruction, MethodReference call) =>
        call.Name == ".ctor" && instruction.OpCode != OpCodes.Newobj
            ? null
            : replacements.For(call, body.Method.Module, ReplacementTable.InPackages);

    private Instruction CallTo(string name) => Instruction.Create(
        OpCodes.Call, body.Method.Module.ImportReference(replacements.MethodOf(typeof(PackageLocks), name)));
}
