using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Reference.Integration.Kafka;

/// <summary>Collects all warnings and errors that a broker logs.</summary>
internal sealed class Reasons : ILogger, ILoggerProvider
{
    private readonly Channel<string> _reasons = Channel.CreateUnbounded<string>();

    public ILoggerFactory Factory => LoggerFactory.Create(b => b.AddProvider(this));

    public async Task<string> NextAsync() => await _reasons.Reader.ReadAsync();

    public bool IsEmpty => !_reasons.Reader.TryPeek(out _);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (logLevel >= LogLevel.Warning) _reasons.Writer.TryWrite(formatter(state, exception));
    }

    public bool IsEnabled(LogLevel logLevel) => true;

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose()
    {
        // nothing to dispose
    }
}
