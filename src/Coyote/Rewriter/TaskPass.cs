using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Replacements;
using Reference.Coyote.Runs;
using static Mono.Cecil.Cil.Instruction;

namespace Reference.Coyote.Rewriter;

/// <summary>Shows <see cref="Faults"/> the tasks that one method gets from other assemblies, which is where all tasks
/// come from, and leads its calls of <c>ContinueWith</c> to <see cref="Continuations"/>.</summary>
internal sealed class TaskPass(MethodBody body, ReplacementTable replacements)
{
    private const string Tasks = "System.Threading.Tasks";

    private readonly ModuleDefinition _module = body.Method.Module;

    public void Run()
    {
        body.SimplifyMacros();
        foreach (var instruction in body.Instructions.ToArray())
        {
            if (instruction is not { OpCode.FlowControl: FlowControl.Call, Operand: MethodReference call }
                || call.DeclaringType.Scope == _module || instruction.Previous?.OpCode == OpCodes.Tail) continue;
            if (IsTask(instruction.OpCode == OpCodes.Newobj ? call.DeclaringType : call.ReturnType))
                body.Append(instruction, Create(OpCodes.Dup), CallTo(typeof(Faults), nameof(Faults.Watch)));
            if (!IsTask(call.DeclaringType)) continue;
            if (call.Name is "get_IsFaulted" or "get_Status" or "get_Exception")
                body.Prepend(instruction, Create(OpCodes.Dup), CallTo(typeof(Faults), nameof(Faults.Inspects)));
            else if (call.Name == nameof(Task.ContinueWith)) Continue(instruction, call);
        }
        body.OptimizeMacros();
    }

    private static bool IsTask(TypeReference type) => type is { Namespace: Tasks, Name: "Task" or "Task`1" };

    /// <summary>Packs the optional arguments into one, so that eight replacements serve all forty overloads.</summary>
    private void Continue(Instruction instruction, MethodReference call)
    {
        var required = call.Parameters.TakeWhile(parameter => parameter.ParameterType.Namespace == "System").ToList();
        var pack = replacements.MethodOf(typeof(Continuing), call.Parameters.Skip(required.Count).ToList() switch
        {
            [] => nameof(Continuing.Default),
            [var only] => $"With{only.ParameterType.Name}",
            _ => nameof(Continuing.WithAll),
        });
        var packed = new MethodReference(call.Name, call.ReturnType, call.DeclaringType);
        foreach (var type in required.Select(parameter => parameter.ParameterType).Append(pack.ReturnType))
            packed.Parameters.Add(new(type));
        if (call is GenericInstanceMethod { GenericArguments: [var result] })
            packed = new GenericInstanceMethod(packed) { GenericArguments = { result } };

        (instruction.OpCode, instruction.Operand) = (OpCodes.Call, _module.ImportReference(pack));
        body.Append(instruction, Create(OpCodes.Call, replacements.For(packed, _module)));
    }

    private Instruction CallTo(Type type, string name) =>
        Create(OpCodes.Call, _module.ImportReference(replacements.MethodOf(type, name)));
}
