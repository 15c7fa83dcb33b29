using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;

namespace Reference.Checking.Purity;

/// <summary>One instruction of a compiled method.</summary>
/// <param name="Member">The method or field that it names, if any.</param>
/// <param name="Local">The local variable that it reads or writes, or -1.</param>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Layout.Reason)]
internal sealed record Instruction(OpCode Code, MemberInfo? Member, int Local)
{
    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value);

    /// <summary>The argument that it reads or writes, or -1. In an instance method, argument 0 is the instance.
    /// </summary>
    public int Argument { get; private init; }

    /// <summary>The positions of the instructions that can follow it, unless it throws.</summary>
    public int[] Next { get; private init; } = [];

    /// <summary>Whether it reads or writes a variable that is shared with a lambda or a local function.</summary>
    public bool IsCaptured => Member is FieldInfo { DeclaringType: { } owner }
        && owner.Name.StartsWith("<>c__DisplayClass", StringComparison.Ordinal);

    /// <summary>Whether its name has this beginning, which the short and the long form of an instruction share.
    /// </summary>
    public bool Is(string name) => Code.Name!.StartsWith(name, StringComparison.Ordinal);

    /// <summary>The type of the variable or field that it uses, or of the result of its call. Otherwise null.</summary>
    public Type? TypeIn(MethodBase method) => Member switch
    {
        FieldInfo field => field.FieldType,
        _ when Is("ldftn") || Is("ldvirtftn") => typeof(nint),
        MethodInfo called => called.ReturnType,
        not null => Is("newobj") ? Member.DeclaringType : typeof(void),
        _ when Local >= 0 => method.GetMethodBody()!.LocalVariables[Local].LocalType,
        _ when Argument < 0 => null,
        _ when method.IsStatic => method.GetParameters()[Argument].ParameterType,
        _ => Argument == 0 ? method.DeclaringType : method.GetParameters()[Argument - 1].ParameterType,
    };

    /// <summary>How many values it takes from the evaluation stack, and how many it puts there.</summary>
    public (int Pops, int Pushes) StackUseIn(MethodBase method) =>
        Code.StackBehaviourPop == StackBehaviour.Varpop && Member is MethodBase called
            ? (called.GetParameters().Length + (called.IsStatic || Is("newobj") ? 0 : 1),
                TypeIn(method) == typeof(void) ? 0 : 1)
            : (CountOf(Code.StackBehaviourPop), CountOf(Code.StackBehaviourPush));

    /// <summary>Returns nothing for an abstract method, and in a native program.</summary>
    public static List<Instruction> Of(MethodBase method)
    {
        var (bytes, all, starts) = (BytesOf(method), new List<Instruction>(), new List<int>());
        for (var at = 0; at < bytes.Length;)
        {
            starts.Add(at);
            var code = Codes[bytes[at] == 0xFE ? (short)(bytes[at++] << 8 | bytes[at++]) : bytes[at++]];
            var member = code.OperandType is not (OperandType.InlineMethod or OperandType.InlineField) ? null
                : method.Module.ResolveMember(BitConverter.ToInt32(bytes, at),
                    method.DeclaringType!.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null);
            var operand = at;
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + 4 * BitConverter.ToInt32(bytes, at),
                _ => 4,
            };
            all.Add(new(code, member, VariableOf(code, "loc", bytes, operand))
            {
                Argument = VariableOf(code, "arg", bytes, operand),
                Next = [.. JumpsOf(code, bytes, operand).Select(jump => at + jump)],
            });
        }
        return all.ConvertAll(each => each with { Next = [.. each.Next.Select(to => starts.BinarySearch(to))] });
    }

    /// <summary>The distances in bytes from an instruction's end to those that can follow it.</summary>
    private static IEnumerable<int> JumpsOf(OpCode code, byte[] bytes, int at)
    {
        if (code.FlowControl is not (FlowControl.Branch or FlowControl.Return or FlowControl.Throw)) yield return 0;
        if (code.OperandType == OperandType.ShortInlineBrTarget) yield return (sbyte)bytes[at];
        if (code.OperandType == OperandType.InlineBrTarget) yield return BitConverter.ToInt32(bytes, at);
        if (code.OperandType == OperandType.InlineSwitch)
            for (var target = BitConverter.ToInt32(bytes, at); target > 0; target--)
                yield return BitConverter.ToInt32(bytes, at + 4 * target);
    }

    private static int VariableOf(OpCode code, string kind, byte[] bytes, int at) =>
        !code.Name.AsSpan(2).StartsWith(kind) ? -1
        : code.OperandType switch
        {
            OperandType.ShortInlineVar => bytes[at],
            OperandType.InlineVar => BitConverter.ToUInt16(bytes, at),
            _ => code.Name![^1] - '0',
        };

    /// <summary>A behaviour's name lists its values, as <c>Popref_popi</c> does.</summary>
    private static int CountOf(StackBehaviour behaviour) =>
        behaviour is StackBehaviour.Pop0 or StackBehaviour.Push0 ? 0 : $"{behaviour}".Split('_').Length;

    private static byte[] BytesOf(MethodBase method)
    {
        try
        {
            return method.GetMethodBody()?.GetILAsByteArray() ?? [];
        }
        catch (PlatformNotSupportedException)
        {
            return [];
        }
    }
}
