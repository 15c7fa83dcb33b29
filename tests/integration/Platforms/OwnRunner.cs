using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Reference.Integration.Platforms;

/// <summary>Runs tests in this process, for a system that has a runtime but no <c>dotnet test</c>.</summary>
internal sealed class OwnRunner : Xunit.LongLivedMarshalByRefObject, IMessageSink, ITestFrameworkDiscoveryOptions,
    ITestFrameworkExecutionOptions
{
    public const string Command = "tests";

    private readonly List<ITestCase> _found = [];
    private readonly Dictionary<string, object?> _options = new() { ["xunit.execution.DisableParallelization"] = true };
    private readonly SemaphoreSlim _done = new(0);
    private string _start = "";
    private int _failures;

    /// <summary>Runs the quick tier's tests of these classes, and returns the exit code. With <c>CLASS:START</c>,
    /// it runs only those whose names start so.</summary>
    public static int Run(Assembly assembly, IEnumerable<string> classes)
    {
        var runner = new OwnRunner();
        using var framework = new Tests.Supervision(runner);
        var discoverer = framework.GetDiscoverer(Reflector.Wrap(assembly));
        foreach (var name in classes.Select(name => name.Split(':')))
        {
            runner._start = name.ElementAtOrDefault(1) ?? "";
            discoverer.Find(name[0], includeSourceInformation: false, runner, runner);
            runner._done.Wait();
        }
        framework.GetExecutor(assembly.GetName()).RunTests(runner._found, runner, runner);
        runner._done.Wait();
        return runner._failures == 0 && runner._found.Count > 0 ? 0 : 1;
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCaseDiscoveryMessage found when !found.TestCase.Traits.ContainsKey("Tier"):
                if (found.TestMethod.Method.Name.StartsWith(_start)) _found.Add(found.TestCase);
                break;
            case ITestPassed passed:
                Console.WriteLine($"passed {passed.ExecutionTime:F1} s {passed.Test.DisplayName}");
                break;
            case IFailureInformation failure:
                _failures++;
                Console.WriteLine(string.Join('\n', [$"FAILED {(failure as ITestFailed)?.Test.DisplayName}",
                    .. failure.Messages, .. failure.StackTraces, (failure as ITestFailed)?.Output]));
                break;
            case IDiscoveryCompleteMessage or ITestAssemblyFinished:
                _done.Release();
                break;
        }
        return true;
    }

    public T GetValue<T>(string name) => _options.GetValueOrDefault(name) is T value ? value : default!;

    public void SetValue<T>(string name, T value) => _options[name] = value;
}
