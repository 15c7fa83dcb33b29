using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Replacements;

namespace Reference.Coyote.Rewriter;

/// <summary>Users can't change a package, so a call that would fail their own code must work there if it can.
/// </summary>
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

    /// <summary>The call of a base class's constructor has none.</summary>
    private MethodReference? ReplacementOf(Instruction instruction, MethodReference call) =>
        call.Name == ".ctor" && instruction.OpCode != OpCodes.Newobj
            ? null
            : replacements.For(call, body.Method.Module, ReplacementTable.InPackages);

    private Instruction CallTo(string name) => Instruction.Create(
        OpCodes.Call, body.Method.Module.ImportReference(replacements.MethodOf(typeof(PackageLocks), name)));
}
