using System.Reflection;
using System.Reflection.Emit;
using Reference.Checking;
using Reference.Worlds.Ensembles;

namespace Reference.Systematic.Kernel;

/// <summary>Tests that different states have different fingerprints. The explorer uses fingerprints to recognize the
/// states that it has already visited.</summary>
public class FingerprintTests
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static ImmutableSortedDictionary<string, Type> Fingerprinted { get; } = new[]
        {
            typeof(Fingerprint), typeof(Reference.Zab.NodeState), typeof(Reference.Coordination.ServerState),
            typeof(Reference.Replication.BrokerSet), typeof(Link), typeof(ZabWorld), typeof(FingerprintTests),
        }
        .SelectMany(t => t.Assembly.GetTypes())
        .Where(t => typeof(IFingerprinted).IsAssignableFrom(t) && !t.IsAbstract && !t.IsGenericTypeDefinition)
        .ToImmutableSortedDictionary(t => t.FullName!, t => t, StringComparer.Ordinal);

    /// <summary>The names of all protocol and simulation types that can compute a fingerprint (a hash of their
    /// contents).</summary>
    public static TheoryData<string> Types => [.. Fingerprinted.Keys];

    /// <summary>The names of the base classes to test. A class is listed if one of its subclasses can compute a
    /// fingerprint (a hash of the object's contents).</summary>
    public static TheoryData<string> BaseTypes =>
        [.. Fingerprinted.Values.SelectMany(BaseTypesOf).Select(t => t.FullName!).Distinct()];

    /// <summary>The names of the simulation types in src/Worlds.</summary>
    public static TheoryData<string> Worlds => [.. typeof(ZabWorld).Assembly.GetTypes()
        .Where(t => !t.IsGenericTypeDefinition && t.GetInterfaces().Any(IsWorld)).Select(t => t.FullName!)];

    [Theory, MemberData(nameof(Types))]
    public void Changing_any_field_changes_a_states_hash_unless_it_is_marked_NotInFingerprint(string name)
    {
        var type = Fingerprinted[name];
        var marks = ExclusionsOf(type);
        var sample = Enumerable.Range(0, 30).Select(kind => Sample.Of(type, kind)).First(s => s.Hash is not null);
        var (missed, used) = (new SortedSet<string>(StringComparer.Ordinal), new HashSet<string>());
        foreach (var (path, changed) in sample.Changes())
        {
            if (changed.Hash != sample.Hash) continue;
            var mark = marks.FirstOrDefault(m => $"{path}.".StartsWith($"{m}.", StringComparison.OrdinalIgnoreCase));
            if (mark is null) missed.Add(path);
            else used.Add(mark);
        }
        Assert.True(missed.Count == 0, $"the fingerprint of {name} misses {string.Join(", ", missed)}: "
            + "add it in AddTo, or mark it [NotInFingerprint] and say why");
        Assert.True(marks.IsSubsetOf(used), $"{name} marks {string.Join(", ", marks.Except(used))} as left out, "
            + "but the fingerprint has it: remove the mark");
    }

    [Theory, MemberData(nameof(BaseTypes))]
    public void Two_subclasses_with_the_same_field_values_have_different_hashes(string name)
    {
        var kinds = Fingerprinted.Values.Where(t => BaseTypesOf(t).Any(a => a.FullName == name));
        var alike = kinds.GroupBy(kind => Sample.Of(kind).Hash).Where(same => same.Count() > 1);
        Assert.Empty(alike.Select(same => string.Join(" and ", same.Select(t => t.Name))));
    }

    /// <summary>A simulation's <c>Fingerprint</c> method computes a hash of the simulation's state. This test inspects
    /// the method's compiled code to verify that it reads every field, except those marked
    /// <c>NotInFingerprint</c>.</summary>
    [Theory, MemberData(nameof(Worlds))]
    public void The_hash_of_a_simulation_state_reads_every_field_not_marked_NotInFingerprint(string name)
    {
        var world = typeof(ZabWorld).Assembly.GetType(name)!;
        var read = FieldsReadBy(world.GetMethod(nameof(IWorld<>.Fingerprint), [typeof(ulong)])!);
        var marks = ExclusionsOf(world).Union(ExclusionsOf(typeof(IWorld<>)));
        var missed = FieldsOf(world).Where(f => !read.Contains(f.Name)).Select(f => NameOf(f.Name));
        Assert.DoesNotContain(missed, f => !marks.Contains(f));
    }

    private static bool IsWorld(Type type) => type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IWorld<>);

    private static IEnumerable<Type> BaseTypesOf(Type type)
    {
        if (type.IsValueType) yield break;
        for (var above = type.BaseType; above?.BaseType is not null; above = above.BaseType) yield return above;
    }

    private static ImmutableHashSet<string> ExclusionsOf(Type type)
    {
        var parameters = type.GetConstructors(Members).SelectMany(c => c.GetParameters())
            .SelectMany(p => PathsOf(p.Name!, p.GetCustomAttributes<NotInFingerprintAttribute>()));
        var properties = type.GetProperties(Members)
            .SelectMany(p => PathsOf(p.Name, p.GetCustomAttributes<NotInFingerprintAttribute>()));
        var fields = FieldsOf(type)
            .SelectMany(f => PathsOf(f.Name, f.GetCustomAttributes<NotInFingerprintAttribute>()));
        return parameters.Concat(properties).Concat(fields).ToImmutableHashSet(StringComparer.OrdinalIgnoreCase);
    }

    private static IEnumerable<string> PathsOf(string name, IEnumerable<NotInFingerprintAttribute> marks) =>
        marks.Select(m => m.Part is null ? NameOf(name) : $"{NameOf(name)}.{m.Part}");

    /// <summary>Returns the name of a field without the characters that the compiler or our code style adds, such as a
    /// leading underscore.</summary>
    private static string NameOf(string field) => field.Split('>')[0].TrimStart('<', '_');

    private static IEnumerable<FieldInfo> FieldsOf(Type type) =>
        type.GetFields(Members).Concat(type.BaseType is { } above ? FieldsOf(above) : [])
            .DistinctBy(f => (f.DeclaringType, f.Name));

    /// <summary>Returns the names of all fields that a method accesses, directly or through other methods of its
    /// type.</summary>
    private static HashSet<string> FieldsReadBy(MethodInfo method)
    {
        var (fields, visited) = (new HashSet<string>(), new HashSet<MethodBase>());
        var left = new Stack<MethodBase>([method]);
        while (left.TryPop(out var next))
        {
            if (!visited.Add(next) || next.GetMethodBody()?.GetILAsByteArray() is not { } code) continue;
            var arguments = next.DeclaringType!.GetGenericArguments();
            for (var at = 0; at < code.Length;)
            {
                var operation = Operations[code[at] == 0xFE ? (short)(0xFE00 | code[at + 1]) : code[at]];
                at += operation.Size;
                if (operation.OperandType == OperandType.InlineField)
                    fields.Add(next.Module.ResolveField(BitConverter.ToInt32(code, at), arguments, [])!.Name);
                if (operation.OperandType == OperandType.InlineMethod
                    && next.Module.ResolveMethod(BitConverter.ToInt32(code, at), arguments, []) is { } called
                    && called.DeclaringType == method.DeclaringType) left.Push(called);
                at += SizeOfOperand(operation, code, at);
            }
        }
        return fields;
    }

    private static Dictionary<short, OpCode> Operations { get; } =
        typeof(OpCodes).GetFields(BindingFlags.Public | BindingFlags.Static).Select(f => (OpCode)f.GetValue(null)!)
            .ToDictionary(o => o.Value);

    private static int SizeOfOperand(OpCode operation, byte[] code, int at) => operation.OperandType switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(code, at)),
        _ => 4,
    };
}
