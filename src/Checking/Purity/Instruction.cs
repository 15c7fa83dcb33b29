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

    /// <summary>Whether its name has this beginning, which the short and the long form of an instruction share.
    /// </summary>
    public bool Is(string name) => Code.Name!.StartsWith(name, StringComparison.Ordinal);

    /// <summary>Returns nothing for an abstract method, and in a native program.</summary>
    public static List<Instruction> Of(MethodBase method)
    {
        var (bytes, all) = (BytesOf(method), new List<Instruction>());
        for (var at = 0; at < bytes.Length;)
        {
            var code = Codes[bytes[at] == 0xFE ? (short)(bytes[at++] << 8 | bytes[at++]) : bytes[at++]];
            var member = code.OperandType is not (OperandType.InlineMethod or OperandType.InlineField) ? null
                : method.Module.ResolveMember(BitConverter.ToInt32(bytes, at),
                    method.DeclaringType!.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null);
            all.Add(new(code, member, LocalOf(code, bytes, at)));
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + 4 * BitConverter.ToInt32(bytes, at),
                _ => 4,
            };
        }
        return all;
    }

    private static int LocalOf(OpCode code, byte[] bytes, int at) => code.Name is not [_, _, 'l', 'o', 'c', ..] ? -1
        : code.OperandType switch
        {
            OperandType.ShortInlineVar => bytes[at],
            OperandType.InlineVar => BitConverter.ToUInt16(bytes, at),
            _ => code.Name[^1] - '0',
        };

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
