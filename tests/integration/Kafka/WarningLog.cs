using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Reference.Integration.Kafka;

/// <summary>A logger that queues warnings and errors, so that a test can wait for the next one.</summary>
internal sealed class WarningLog : ILogger, ILoggerProvider
{
    private readonly Channel<string> _warnings = Channel.CreateUnbounded<string>();

    public ILoggerFactory Factory => LoggerFactory.Create(b => b.AddProvider(this));

    public async Task<string> NextAsync() => await _warnings.Reader.ReadAsync();

    public bool IsEmpty => !_warnings.Reader.TryPeek(out _);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning) _warnings.Writer.TryWrite(formatter(state, exception));
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose()
    {
        // nothing to dispose
    }
}
