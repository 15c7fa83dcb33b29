using System.Collections.Concurrent;
using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Reference.Tests;

/// <summary>Runs the tests of both projects. A test that hangs fails by its name while the others go on, and a test
/// that fails prints the logs of its servers.</summary>
public class Supervision(IMessageSink messages) : XunitTestFramework(messages)
{
    private const int LinesPerLog = 40;

    /// <summary>Several times what the slowest test takes on a slow, busy machine.</summary>
    private static readonly TimeSpan HangLimit = TimeSpan.FromMinutes(25);

    private static readonly AsyncLocal<ConcurrentDictionary<string, Func<IEnumerable<string>>>> Logs = new();

    /// <summary>Shows the end of a log if the current test fails. By then, the test has been disposed.</summary>
    public static void ShowOnFailure(string server, Func<IEnumerable<string>> lines) =>
        Logs.Value?[server] = lines;

    internal static async Task<RunSummary> RunAsync(
        IXunitTestCase test, IMessageBus bus, TimeSpan limit, Func<IMessageBus, Task<RunSummary>> run)
    {
        var reporter = new Reporter(bus, Logs.Value = []);
        var running = Task.Run(() => run(reporter));
        await ((Task)running).WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.IsCompleted) return await running;

        var (hung, seconds) = (reporter.Running ?? new XunitTest(test, test.DisplayName), (decimal)limit.TotalSeconds);
        reporter.QueueMessage(new TestFailed(hung, seconds, "", new TimeoutException($"It hangs after {limit}.")));
        reporter.QueueMessage(new TestFinished(hung, seconds, ""));
        reporter.QueueMessage(new TestCaseFinished(test, seconds, testsRun: 1, testsFailed: 1, testsSkipped: 0));
        reporter.Dispose();
        return new() { Total = 1, Failed = 1, Time = seconds };
    }

    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assembly) =>
        new Executor(assembly, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName assembly, ISourceInformationProvider sources, IMessageSink messages)
        : XunitTestFrameworkExecutor(assembly, sources, messages)
    {
        protected override void RunTestCases(
            IEnumerable<IXunitTestCase> tests, IMessageSink results, ITestFrameworkExecutionOptions options) =>
            base.RunTestCases([.. tests.Select(test => new SupervisedCase(test))], results, options);
    }

    /// <summary>Adds the logs to a failure. Once it is disposed, it drops what the test still reports.</summary>
    private sealed class Reporter(IMessageBus bus, IDictionary<string, Func<IEnumerable<string>>> logs) : IMessageBus
    {
        private volatile bool _isDisposed;

        public ITest? Running { get; private set; }

        public bool QueueMessage(IMessageSinkMessage message)
        {
            if (message is ITestStarting starting) Running = starting.Test;
            return _isDisposed || bus.QueueMessage(message is not ITestFailed failed ? message
                : new TestFailed(failed.Test, failed.ExecutionTime, failed.Output + Ends(),
                    failed.ExceptionTypes, failed.Messages, failed.StackTraces, failed.ExceptionParentIndices));
        }

        public void Dispose() => _isDisposed = true;

        private string Ends() => string.Concat(logs.OrderBy(log => log.Key)
            .Select(log => $"\n--- the log of {log.Key}\n{string.Join('\n', log.Value().TakeLast(LinesPerLog))}"));
    }

    private sealed class SupervisedCase(IXunitTestCase test) : Xunit.LongLivedMarshalByRefObject, IXunitTestCase
    {
        [Obsolete("Only the analyzer asks for it: a case is wrapped after it has been deserialized.")]
        public SupervisedCase() : this(null!) { }

        public Exception InitializationException => test.InitializationException;
        public IMethodInfo Method => test.Method;
        public int Timeout => test.Timeout;
        public string DisplayName => test.DisplayName;
        public string SkipReason => test.SkipReason;
        public ITestMethod TestMethod => test.TestMethod;
        public object[] TestMethodArguments => test.TestMethodArguments;
        public Dictionary<string, List<string>> Traits => test.Traits;
        public string UniqueID => test.UniqueID;

        public ISourceInformation SourceInformation
        {
            get => test.SourceInformation;
            set => test.SourceInformation = value;
        }

        public Task<RunSummary> RunAsync(IMessageSink messages, IMessageBus bus, object[] arguments,
            ExceptionAggregator errors, CancellationTokenSource cancellation) => Supervision.RunAsync(
            test, bus, HangLimit, reporter => test.RunAsync(messages, reporter, arguments, errors, cancellation));

        public void Deserialize(IXunitSerializationInfo info) => test.Deserialize(info);

        public void Serialize(IXunitSerializationInfo info) => test.Serialize(info);
    }
}
