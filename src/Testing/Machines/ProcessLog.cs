using Microsoft.Extensions.Logging;

namespace Reference.Testing.Machines;

/// <summary>Turns the log of one process into lines, until it is disposed.</summary>
/// <param name="write">Takes a level and a text, or is null if nobody reads the log.</param>
internal sealed class ProcessLog(Action<LogLevel, string>? write) : ILoggerFactory
{
    private volatile Action<LogLevel, string>? _write = write;

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => _write = null;

    private sealed class Logger(ProcessLog log, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && log._write is not null;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel)) return;
            log._write?.Invoke(logLevel, $"{category}: {formatter(state, exception)} {exception}".TrimEnd());
        }
    }
}
