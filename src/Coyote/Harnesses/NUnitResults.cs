using Microsoft.Coyote.Specifications;
using static Reference.Coyote.Runs.Internals;

namespace Reference.Coyote.Harnesses;

/// <summary>NUnit adds each failed assertion to the test's result, also one that is caught. So each run gets a result
/// of its own, or the test would list the failures of all runs. Without NUnit, this does nothing.</summary>
internal sealed class NUnitResults : IDisposable
{
    private static readonly Type? Context = Find("Internal.TestExecutionContext");

    private object? _last;

    private static object Current => Context!.GetProperty("CurrentContext")!.GetValue(null)!;

    /// <summary>Keeps the assertions of the caller and its tasks from the test's result.</summary>
    public static IDisposable? Isolate() =>
        Context is null ? null : (IDisposable?)Activator.CreateInstance(Context.GetNestedType("IsolatedContext")!);

    /// <summary>Compares what a test has returned with its <c>ExpectedResult</c>.</summary>
    public static void Expect(object? returned)
    {
        if (Context is null || Member(Current, "CurrentTest") is not { } test) return;
        if (Member(test, "HasExpectedResult") is false) return;
        var expected = Member(test, "ExpectedResult");
        dynamic equality = Find("Constraints.EqualConstraint")!.GetConstructor([typeof(object)])!.Invoke([expected]);
        if (!equality.ApplyTo(returned).IsSuccess)
            throw new InvalidOperationException($"The test returns {returned}, but its ExpectedResult is {expected}.");
    }

    /// <summary>Call this first in each run.</summary>
    public void BeginRun()
    {
        if (Isolate() is null) return;
        var result = _last = Member(Current, "CurrentResult")!;
        WhenBodyEnds(OperationOfThread!, () =>
        {
            foreach (var failed in AssertionsIn(result, "Failed"))
                Specification.Assert(false, "An assertion has failed, and was caught:\n{0}", Member(failed, "Message"));
        });
    }

    /// <summary>Hands the output and the warnings of the last run to the test.</summary>
    public void Dispose()
    {
        if (_last is null) return;
        dynamic result = Member(Current, "CurrentResult")!;
        if (Member(_last, "Output") is string { Length: > 0 } output) result.OutWriter.Write(output);
        foreach (dynamic warning in AssertionsIn(_last, "Warning")) result.RecordAssertion(warning);
    }

    private static IEnumerable<object> AssertionsIn(object result, string status) =>
        ((IEnumerable<object>)Member(result, "AssertionResults")!).Where(it => $"{Member(it, "Status")}" == status);

    private static Type? Find(string name) => Type.GetType($"NUnit.Framework.{name}, nunit.framework");
}
