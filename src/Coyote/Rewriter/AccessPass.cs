using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;
using Reference.Coyote.Races;
using Reference.Coyote.Replacements;
using static Mono.Cecil.Cil.Instruction;

namespace Reference.Coyote.Rewriter;

/// <summary>Announces each access of one method to memory or to a collection that other tasks may share.</summary>
/// <remarks>Coyote has such a pass, but it leaves out properties, async methods, static fields and arrays.</remarks>
internal sealed class AccessPass(MethodBody body, ReplacementTable replacements)
{
    private readonly MethodDefinition _method = body.Method;
    private int _site = (int)body.Method.MetadataToken.RID * 61;

    public void Run()
    {
        body.SimplifyMacros();
        if (_method is { IsConstructor: true, IsStatic: true })
        {
            body.Enclose([CallTo(typeof(Accesses), nameof(Accesses.EnterInitializer))],
                [CallTo(typeof(Accesses), nameof(Accesses.ExitInitializer))]);
        }
        else
        {
            foreach (var instruction in body.Instructions.ToArray()) Announce(instruction);
            if (_method.IsSynchronized) TakeMonitorExplicitly();
        }
        body.OptimizeMacros();
    }

    private void Announce(Instruction instruction)
    {
        if (IsAccess(instruction))
            body.Prepend(instruction, Site(), IntentOf(instruction), CallTo(typeof(Accesses), nameof(Accesses.Before)));
        else if (instruction.Operand is not MethodReference call) return;
        else if (instruction.OpCode.FlowControl == FlowControl.Call) AnnounceCollections(instruction, call);
        else if (CollectionCalls.UsesTarget(call) && instruction.Next.OpCode == OpCodes.Newobj)
        {
            body.Append(instruction.Next, [.. Details(call, CollectionCalls.ChangesTarget(call)),
                CallTo(typeof(Overlaps), nameof(Overlaps.Watch)),
                Create(OpCodes.Castclass, ((MethodReference)instruction.Next.Operand).DeclaringType)]);
        }
    }

    /// <summary>The compiler names the field of a property or parameter <c>&lt;Name&gt;…</c>.</summary>
    private static Instruction IntentOf(Instruction access)
    {
        var verb = access.OpCode.Name.StartsWith("st", StringComparison.Ordinal) ? "writes" : "reads";
        return access.Operand is FieldReference field && !field.Name.Contains('$')
            ? Create(OpCodes.Ldstr, $"{verb} {field.Name.TrimStart('<').Split('>')[0]}")
            : access.Operand is MethodReference ? Create(OpCodes.Ldnull) : Create(OpCodes.Ldstr, verb);
    }

    private static bool IsAccess(Instruction instruction) => instruction.OpCode.Code switch
    {
        Code.Ldfld when instruction.Previous?.OpCode.Code is Code.Ldloca => false,
        Code.Ldfld or Code.Ldflda or Code.Stfld or Code.Ldsfld or Code.Ldsflda or Code.Stsfld =>
            MayChangeWhileShared((FieldReference)instruction.Operand),
        Code.Ldobj or Code.Stobj => true,
        Code.Call or Code.Callvirt => instruction.Operand is MethodReference call
            && (call.DeclaringType.IsArray || CollectionCalls.IsPlainAccess(call)),
        _ => instruction.OpCode.Name.Split('.')[0] is "ldind" or "stind" or "ldelem" or "ldelema" or "stelem",
    };

    /// <summary>Besides read-only fields, this leaves out what the compiler keeps for itself, and the variables of
    /// async methods and iterators. Captured variables live in classes of another name.</summary>
    private static bool MayChangeWhileShared(FieldReference field)
    {
        var owner = field.DeclaringType.GetElementType();
        if (field.Name.Contains("<>", StringComparison.Ordinal)) return false;
        if (owner.Name.StartsWith('<') && !owner.Name.StartsWith("<>c__", StringComparison.Ordinal)) return false;
        try
        {
            return field.Resolve() is not { IsInitOnly: true };
        }
        catch (AssemblyResolutionException)
        {
            return true;
        }
    }

    /// <summary>Moves the arguments into variables, to get at the target below them and at those that are collections.
    /// </summary>
    private void AnnounceCollections(Instruction instruction, MethodReference call)
    {
        var (usesTarget, passed) = (CollectionCalls.UsesTarget(call), CollectionCalls.UsedArguments(call));
        if (!usesTarget && passed.Count == 0) return;

        var arguments = call.Parameters.Select(p => body.AddVariable(p.ParameterType.WithArgumentsOf(call))).ToList();
        List<Instruction> code = [.. arguments.Select(argument => Create(OpCodes.Stloc, argument)).Reverse()];
        foreach (var (index, writes) in passed)
            code.AddRange([Create(OpCodes.Ldloc, arguments[index]), .. Details(call, writes), Before(null)]);
        if (usesTarget)
        {
            var generic = instruction.Previous is { OpCode.Code: Code.Constrained, Operand: TypeReference type }
                ? type
                : null;
            var writes = CollectionCalls.ChangesTarget(call);
            code.AddRange([Create(OpCodes.Dup), .. Details(call, writes), Before(generic)]);
        }
        body.Prepend(instruction, [.. code, .. arguments.Select(argument => Create(OpCodes.Ldloc, argument))]);
    }

    private Instruction Before(TypeReference? generic) => generic is null
        ? CallTo(typeof(Overlaps), nameof(Overlaps.Before))
        : Create(OpCodes.Call, new GenericInstanceMethod(Import(typeof(Overlaps), nameof(Overlaps.BeforeGeneric)))
        {
            GenericArguments = { generic },
        });

    private Instruction[] Details(MethodReference call, bool writes) =>
        [Create(OpCodes.Ldstr, CollectionCalls.NameOf(call)), Create(OpCodes.Ldc_I4, writes ? 1 : 0), Site()];

    /// <summary>The runtime would take the monitor of a synchronized method unseen by Coyote.</summary>
    private void TakeMonitorExplicitly()
    {
        _method.IsSynchronized = false;
        body.Enclose([.. Gate(), CallTo(typeof(Monitors), nameof(Monitors.Enter))],
            [.. Gate(), CallTo(typeof(Monitors), nameof(Monitors.Exit))]);

        Instruction[] Gate() => _method is not { IsStatic: true, DeclaringType: var type } ? [Create(OpCodes.Ldarg_0)] :
        [
            Create(OpCodes.Ldtoken, type.HasGenericParameters ? type.Of(type.GenericParameters) : (TypeReference)type),
            CallTo(typeof(Monitors), nameof(Monitors.OfType)),
        ];
    }

    private Instruction Site() => Create(OpCodes.Ldc_I4, _site++);

    private Instruction CallTo(Type type, string name) => Create(OpCodes.Call, Import(type, name));

    private MethodReference Import(Type type, string name) =>
        _method.Module.ImportReference(replacements.MethodOf(type, name));
}
