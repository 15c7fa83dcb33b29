using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Reference.Integration.Kafka;

/// <summary>A logger that queues warnings and errors, so that a test can wait for the next one.</summary>
internal sealed class WarningLog : ILogger, ILoggerProvider
{
    private readonly Channel<string> _warnings = Channel.CreateUnbounded<string>();

    public ILoggerFactory Factory => LoggerFactory.Create(b => b.AddProvider(this));

    public async Task<string> NextAsync() => await _warnings.Reader.ReadAsync();

    /// <summary>Skips warnings until one contains the given text, and returns that one.</summary>
    public async Task<string> NextWithAsync(string text)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
            if (await _warnings.Reader.ReadAsync(limit.Token) is var warning && warning.Contains(text)) return warning;
    }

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
