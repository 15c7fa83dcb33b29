using System.Text.RegularExpressions;
using Mono.Cecil;
using Mono.Cecil.Cil;
using Reference.Coyote.Reports;

namespace Reference.Coyote.Rewriter;

/// <summary>The compiler records no line for a <c>lock</c> statement on a <see cref="Lock"/>. So we search the source,
/// backwards from the first line that it does record in the statement's body.</summary>
internal static partial class LockStatements
{
    /// <summary>Returns the line of each call by which such a statement takes its lock.</summary>
    public static Dictionary<Instruction, Place> In(MethodBody body, IDictionary<Instruction, SequencePoint> points)
    {
        Dictionary<Instruction, Place> found = [];
        Stack<Instruction> open = [];
        var previous = (Line: 0, Column: 0);
        foreach (var instruction in body.Instructions)
        {
            if (points.TryGetValue(instruction, out var point) && !point.IsHidden)
            {
                if (open.Count > 0)
                    foreach (var (call, line) in open.Zip(LinesBetween(previous, point).Reverse()))
                        found[call] = new(point.Document.Url, line);
                open.Clear();
                previous = (point.StartLine, point.StartColumn);
            }
            if (instruction.Operand is MethodReference { Name: nameof(Lock.EnterScope) }) open.Push(instruction);
        }
        return found;
    }

    private static IEnumerable<int> LinesBetween((int Line, int Column) start, SequencePoint end) =>
        from line in Place.LinesOf(end.Document.Url).Take(end.StartLine).Index()
        from match in Keyword().Matches(line.Item.Split("//")[0])
        let at = (Line: line.Index + 1, match.Index + 1)
        where at.CompareTo(start) >= 0 && at.CompareTo((end.StartLine, end.StartColumn)) < 0
        select at.Line;

    [GeneratedRegex(@"\block\s*\(")]
    private static partial Regex Keyword();
}
