using System.Text.RegularExpressions;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Assemblies;
using Reference.Coyote.Replacements;

namespace Reference.Coyote.Rewriter;

/// <summary>Users can't change a package, so a call that would fail their own code must work there if it can.
/// </summary>
internal sealed partial class PackagePass(MethodBody body, ReplacementTable replacements)
{
    public void Run()
    {
        body.SimplifyMacros();
        foreach (var instruction in body.Instructions.ToArray())
        {
            if (instruction is not { OpCode.FlowControl: FlowControl.Call, Operand: MethodReference call }) continue;
            if (ReplacementOf(instruction, call) is { } replacement)
                (instruction.OpCode, instruction.Operand) = (OpCodes.Call, replacement);
            else if (LockCall().IsMatch(UncontrolledCalls.NameOf(call))) body.Append(instruction, AfterLockCall(call));
        }
        body.OptimizeMacros();
    }

    /// <summary>Marks the assembly after all passes, and withdraws their reports of harmless calls.</summary>
    public static void Finish(AssemblyDefinition assembly, ReplacementTable replacements)
    {
        assembly.CustomAttributes.Add(new(
            assembly.MainModule.ImportReference(replacements.MethodOf(typeof(RewrittenPackageAttribute), ".ctor"))));
        var reports =
            from type in assembly.MainModule.GetTypes()
            from method in type.Methods
            where method.HasBody
            from instruction in method.Body.Instructions
            where instruction.Operand is MethodReference call
                && (call.Name.StartsWith("ThrowUncontrolled", StringComparison.Ordinal)
                    || call.Name == nameof(Control.ReportData))
                && instruction.Previous.Operand is string name && Harmless().IsMatch(name)
            select instruction;
        foreach (var report in reports) (report.OpCode, report.Operand) = (OpCodes.Pop, null);
    }

    /// <summary>The call of a base class's constructor has none.</summary>
    private MethodReference? ReplacementOf(Instruction instruction, MethodReference call) =>
        call.Name == ".ctor" && instruction.OpCode != OpCodes.Newobj
            ? null
            : replacements.For(call, body.Method.Module, ReplacementTable.InPackages);

    private Instruction[] AfterLockCall(MethodReference call) =>
        call.Name.StartsWith("Exit", StringComparison.Ordinal) ? [CallTo(nameof(PackageLocks.Exited))] :
        [
            Instruction.Create(call.ReturnType.MetadataType == MetadataType.Void ? OpCodes.Ldc_I4_1 : OpCodes.Dup),
            CallTo(nameof(PackageLocks.Entered)),
        ];

    private Instruction CallTo(string name) => Instruction.Create(
        OpCodes.Call, body.Method.Module.ImportReference(replacements.MethodOf(typeof(PackageLocks), name)));

    [GeneratedRegex(@"^System\.Threading\.(ReaderWriterLockSlim\.(Enter|TryEnter|Exit)\w+|SpinLock\.(Enter|Exit))$")]
    private static partial Regex LockCall();

    [GeneratedRegex(@"^System\.(Guid\.|Diagnostics\.Process\.(Dispose|Refresh|Close)|Threading\.(ExecutionContext"
        + @"|SynchronizationContext|ManualResetEventSlim|SpinLock(?!\.TryEnter)|ReaderWriterLockSlim))")]
    private static partial Regex Harmless();
}
