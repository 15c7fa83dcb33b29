using System.Reflection;
using Reference.Checking.Purity;

namespace Reference.Checking.Messaging;

/// <summary>Finds the calls in a user's code whose effects can't leave their method on any path, as when they are put
/// into a list that is then forgotten.</summary>
/// <remarks>This is an escape analysis. It links the values and variables that may hold the same effect, and links to
/// the outside whatever a method returns, is given, or hands to code that might keep it.</remarks>
internal sealed class EffectFlow
{
    private static readonly object Outside = new();
    private static readonly string[] Fillers = [".ctor", "Add", "AddRange", "Insert", "Enqueue", "Push", "SetCount"];

    /// <summary>Each link has the instruction that makes it.</summary>
    private readonly List<(Site By, object From, object To)> _links = [];
    private readonly List<Site> _calls = [];

    /// <summary>An instruction, which also stands for its result.</summary>
    private sealed record Site(MethodBase Method, List<Instruction> Code, int At)
    {
        public Instruction Instruction => Code[At];
    }

    /// <summary>Follows the evaluation stack through a method. A value that holds no effect is null on it.</summary>
    public void Read(MethodBase method, List<Instruction> code)
    {
        Dictionary<int, object?[]> before = [];
        Stack<int> open = [];

        // No jump leads to the first instruction, or to a handler of exceptions.
        for (var entry = 0; entry < code.Count; entry++)
            for (var at = entry; before.TryAdd(at, []) || open.TryPop(out at);)
            {
                var (site, stack) = (new Site(method, code, at), before[at]);
                var (pops, pushes) = site.Instruction.StackUseIn(method);
                var kept = Math.Max(0, stack.Length - pops);
                stack = [.. stack[..kept], .. Enumerable.Repeat(ResultOf(site, stack[kept..]), pushes)];
                foreach (var next in site.Instruction.Next)
                    if (before.TryAdd(next, stack)) open.Push(next);
                    else foreach (var (old, other) in before[next].Zip(stack)) Link(site, old ?? Outside, other);
            }
    }

    public IEnumerable<(MethodBase Method, MethodBase Called)> DeadEnds()
    {
        var links = _links.Concat(_links.Select(link => (link.By, From: link.To, To: link.From)))
            .ToLookup(link => link.From);
        return _calls.Where(call => !Escapes(call)).Select(call => (call.Method, (MethodBase)call.Instruction.Member!));

        bool Escapes(Site call)
        {
            var code = call.Code;
            var earlier = code.Index().SelectMany(at => at.Item.Next, (at, next) => (at.Index, next))
                .ToLookup(jump => jump.next, jump => jump.Index);
            var onOtherBranches = Reach(0, at => code[at].Next);
            onOtherBranches.ExceptWith([.. Reach(call.At, at => code[at].Next), .. Reach(call.At, at => earlier[at])]);
            return Reach<object>(call, value => value == Outside ? [] : links[value]
                .Where(link => link.By.Code != code || !onOtherBranches.Contains(link.By.At))
                .Select(link => link.To)).Contains(Outside);
        }
    }

    /// <summary>Links an instruction's result to its inputs, and to the place that it reads or writes.</summary>
    private Site? ResultOf(Site site, object?[] inputs)
    {
        var instruction = site.Instruction;
        var type = instruction.TypeIn(site.Method);
        var holdsEffects = type?.HasEffects() ?? (instruction.Is("newarr") || inputs.Any(input => input is not null));
        var place = instruction switch
        {
            { Local: >= 0 } when holdsEffects => (site.Code, instruction.Local),
            { Member: FieldInfo field } when holdsEffects && instruction.IsCaptured => field,
            { Member: FieldInfo { Name: "Empty", IsStatic: true } } => null,
            { Member: FieldInfo } when inputs is [not null, ..] => null,
            { Member: MethodBase called } when KeepsInside(called, holdsEffects, inputs) => null,
            _ when type is not null || instruction.Is("ret") => Outside,
            _ when instruction.Is("st") && inputs is [null, ..] => Outside,
            _ => null,
        };
        if (!holdsEffects && inputs.All(input => input is null)) return null;

        foreach (var other in inputs.Append(place)) Link(site, site, other);
        if (holdsEffects && instruction.Member is MethodBase && !instruction.Is("ld")) _calls.Add(site);
        return holdsEffects ? site : null;
    }

    /// <summary>Whether the effects that a call is given stay within its arguments and its result.</summary>
    private static bool KeepsInside(MethodBase called, bool returnsEffects, object?[] inputs)
    {
        var owner = called.DeclaringType!;
        if (returnsEffects)
            return called.IsStatic || called.IsConstructor || owner.IsProtocol() || inputs is [not null, ..];
        if (!owner.IsUsers()) return inputs is [not null, ..] && Fillers.Contains(called.Name);

        // A helper that is given a list and returns nothing fills that list.
        return owner.IsProtocol() && !called.Name.StartsWith('<') && (called as MethodInfo)?.ReturnType == typeof(void)
            && called.GetParameters().All(parameter => !parameter.ParameterType.IsByRef)
            && called.GetParameters().Any(parameter => IsFillable(parameter.ParameterType));
    }

    private static bool IsFillable(Type type) => type.HasEffects() && type.Name is "List`1" or "Builder";

    private void Link(Site by, object from, object? to)
    {
        if (to is not null) _links.Add((by, from, to));
    }

    private static HashSet<T> Reach<T>(T start, Func<T, IEnumerable<T>> next)
    {
        HashSet<T> reached = [start];
        for (var open = new Stack<T>([start]); open.TryPop(out var at);)
            foreach (var other in next(at).Where(reached.Add)) open.Push(other);
        return reached;
    }
}
