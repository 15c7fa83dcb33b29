using Microsoft.Extensions.Logging;

namespace Reference.Hosting.Monitoring;

/// <summary>Creates loggers whose levels can change while the server runs. A logger without a level of its own has
/// that of <see cref="Root"/>.</summary>
/// <param name="unfiltered">Writes the entries that pass. This object disposes of it.</param>
internal sealed class LogLevels(ILoggerFactory unfiltered) : ILoggerFactory
{
    public const string Root = "root";

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Logger> _loggers = new(StringComparer.Ordinal);
    private volatile LogLevel _root = LogLevel.Information;

    /// <summary>Returns the level of the root and of each logger.</summary>
    public ImmutableSortedDictionary<string, LogLevel> All()
    {
        lock (_gate)
            return _loggers.ToImmutableSortedDictionary(l => l.Key, l => l.Value.Level, StringComparer.Ordinal)
                .SetItem(Root, _root);
    }

    /// <summary>Gives a logger of <see cref="All"/> a level, or with null that of the root. The change is logged at any
    /// level, so that nobody silences a log unseen.</summary>
    public void Set(string name, LogLevel? level, string who)
    {
        lock (_gate)
        {
            if (name == Root) _root = level ?? _root;
            else _loggers[name].Own = level ?? LogLevel.None;
        }
        unfiltered.CreateLogger("config").LogWarning("{Who} has set the logger {Name} to {Level}",
            who, name, level?.ToString() ?? "the level of the root");
    }

    public ILogger CreateLogger(string categoryName)
    {
        lock (_gate)
            return _loggers.GetValueOrDefault(categoryName)
                ?? (_loggers[categoryName] = new(this, unfiltered.CreateLogger(categoryName)));
    }

    public void AddProvider(ILoggerProvider provider) => unfiltered.AddProvider(provider);

    public void Dispose() => unfiltered.Dispose();

    private sealed class Logger(LogLevels levels, ILogger inner) : ILogger
    {
        /// <summary>None if it follows the root.</summary>
        public volatile LogLevel Own = LogLevel.None;

        public LogLevel Level => Own is var own and not LogLevel.None ? own : levels._root;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= Level && inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (logLevel >= Level) inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
