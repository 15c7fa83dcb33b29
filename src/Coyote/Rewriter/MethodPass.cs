using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Replacements;

namespace Reference.Coyote.Rewriter;

/// <summary>Replaces, reports or checks the calls of one method.</summary>
/// <remarks>Instructions are changed in place and added only behind them, so jumps and handlers stay right.</remarks>
internal sealed class MethodPass(MethodBody body, ReplacementTable replacements)
{
    private readonly ModuleDefinition _module = body.Method.Module;
    private readonly Dictionary<string, VariableDefinition> _valueTasks = [];
    private bool _changed;

    public void Run()
    {
        foreach (var instruction in body.Instructions.ToArray())
        {
            if (instruction.Operand is not MethodReference call || call.DeclaringType.Scope == _module) continue;
            var isCall = instruction.OpCode.FlowControl == FlowControl.Call;
            if (MayReplace(instruction, call) && replacements.For(call, _module) is { } replacement)
                Change(instruction, isCall ? OpCodes.Call : OpCodes.Ldftn, replacement);
            else if (isCall && UncontrolledCalls.TakesClockLast(call)) CheckClock(instruction, call);
            else if (isCall && UncontrolledCalls.ReporterOf(call) is { } reporter) Report(instruction, call, reporter);
            else if (isCall && IsValueTask(call.ReturnType)) CheckResult(instruction, call);
        }
        if (_changed) body.OptimizeMacros();
    }

    /// <summary>A replacement calls a virtual method virtually, so it must not stand in for <c>base.Method()</c>.
    /// </summary>
    private static bool MayReplace(Instruction instruction, MethodReference call) => instruction.OpCode.Code switch
    {
        Code.Callvirt => true,
        Code.Call or Code.Ldftn => call.DeclaringType.FullName != typeof(TimeProvider).FullName,
        _ => false,
    };

    private static bool IsValueTask(TypeReference type) => type is not ByReferenceType and not ArrayType
        && type.GetElementType() is { Namespace: "System.Threading.Tasks", Name: "ValueTask" or "ValueTask`1" };

    private void Report(Instruction instruction, MethodReference call, string reporter)
    {
        var original = Instruction.Create(instruction.OpCode, call);
        Change(instruction, OpCodes.Ldstr, UncontrolledCalls.NameOf(call));
        body.Append(instruction, CallTo(reporter), original);
    }

    private void CheckClock(Instruction instruction, MethodReference call)
    {
        BeginChange();
        body.Prepend(instruction, Instruction.Create(OpCodes.Dup),
            Instruction.Create(OpCodes.Ldstr, UncontrolledCalls.NameOf(call)), CallTo(nameof(Control.CheckClock)));
    }

    /// <summary>Coyote adds a check of its own, which is valid code only if the result goes into a variable.</summary>
    private void CheckResult(Instruction instruction, MethodReference call)
    {
        BeginChange();
        var type = call.ReturnType.WithArgumentsOf(call);
        if (!_valueTasks.TryGetValue(type.FullName, out var result))
            body.Variables.Add(_valueTasks[type.FullName] = result = new(type));
        body.Append(instruction,
            Instruction.Create(OpCodes.Stloc, result),
            Instruction.Create(OpCodes.Ldloc, result),
            Instruction.Create(OpCodes.Box, type),
            Instruction.Create(OpCodes.Ldstr, UncontrolledCalls.NameOf(call)),
            CallTo(nameof(Control.CheckValueTask)),
            Instruction.Create(OpCodes.Ldloc, result));
    }

    private Instruction CallTo(string name) =>
        Instruction.Create(OpCodes.Call, _module.ImportReference(replacements.MethodOf(typeof(Control), name)));

    private void Change(Instruction instruction, OpCode code, object operand)
    {
        BeginChange();
        (instruction.OpCode, instruction.Operand) = (code, operand);
    }

    /// <summary>Makes all jumps long, because added code can put a short one out of reach.</summary>
    private void BeginChange()
    {
        if (!_changed) body.SimplifyMacros();
        _changed = true;
    }
}
