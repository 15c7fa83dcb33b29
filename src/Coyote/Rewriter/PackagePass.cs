using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Reference.Coyote.Rewriter;

/// <summary>Applies the replacements that differ for packages, which users can't change.</summary>
internal sealed class PackagePass(MethodBody body, ReplacementTable replacements)
{
    public void Run()
    {
        foreach (var instruction in body.Instructions)
        {
            if (instruction is not { OpCode.FlowControl: FlowControl.Call, Operand: MethodReference call }) continue;
            if (ReplacementOf(instruction, call) is { } replacement)
                (instruction.OpCode, instruction.Operand) = (OpCodes.Call, replacement);
        }
    }

    /// <summary>A call to a base class constructor is never replaced.</summary>
    private MethodReference? ReplacementOf(Instruction instruction, MethodReference call) =>
        call.Name == ".ctor" && instruction.OpCode != OpCodes.Newobj
            ? null
            : replacements.For(call, body.Method.Module, ReplacementTable.InPackages);
}
