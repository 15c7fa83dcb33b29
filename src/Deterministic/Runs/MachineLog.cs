using Microsoft.Extensions.Logging;

namespace Reference.Deterministic.Runs;

/// <summary>A logger for a simulated server. The logger passes the category and text of each message to
/// <c>write</c>.</summary>
internal sealed class MachineLog(Action<string, string> write, string source = "") : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => new MachineLog(write, categoryName);

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel)) write(source, $"{formatter(state, exception)} {exception?.Message}".TrimEnd());
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("the log has one receiver");

    public void Dispose()
    {
        // The log has no resources.
    }
}
