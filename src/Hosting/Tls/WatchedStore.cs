using Microsoft.Extensions.Logging;

namespace Reference.Hosting.Tls;

/// <summary>A store that follows its file. If the file becomes unusable, the last good content stays.</summary>
/// <remarks>Each use compares the file's bytes, which costs far less than a handshake. Times of modification would miss
/// a file that is replaced through a link, as Kubernetes does with secrets.</remarks>
internal sealed class WatchedStore<T> where T : class
{
    private readonly object _gate = new();
    private readonly string _kind;
    private readonly Func<byte[], StoreSource, T> _open;
    private readonly ILogger _log;
    private StoreSource _source;
    private T _current;
    private byte[]? _seen;

    /// <exception cref="UserError">The store can't be used.</exception>
    public WatchedStore(string kind, StoreSource source, Func<byte[], StoreSource, T> open, ILogger log)
    {
        (_kind, _source, _open, _log) = (kind, source, open, log);
        (_seen, _current) = Open(source, _ => null);
    }

    /// <summary>Returns why the second content may not replace the first, or null if it may.</summary>
    public Func<T, T, string?> Objection { get; init; } = (_, _) => null;

    /// <summary>Says what a content is, for the log.</summary>
    public Func<T, string> Describe { get; init; } = _ => "";

    public T Current
    {
        get
        {
            lock (_gate)
            {
                if (_source.Path is not null && HasChanged()) Reload();
                return _current;
            }
        }
    }

    /// <summary>Tests whether another source could replace this one.</summary>
    /// <exception cref="UserError">It can't.</exception>
    public void Check(StoreSource source)
    {
        lock (_gate) Open(source, next => Objection(_current, next));
    }

    /// <summary>Follows another source from now on. While that can't be used, the last good content stays.</summary>
    public void Follow(StoreSource source)
    {
        lock (_gate)
        {
            if (source == _source) return;
            _source = source;
            HasChanged();
            Reload();
        }
    }

    private bool HasChanged()
    {
        var before = _seen;
        try
        {
            _seen = _source.Read();
        }
        catch (IOException)
        {
            _seen = null;
        }
        return before is null || _seen is null ? before != _seen : !before.AsSpan().SequenceEqual(_seen);
    }

    private void Reload()
    {
        try
        {
            (_seen, _current) = Open(_source, next => Objection(_current, next));
            _log.LogInformation("loaded the new {Kind} {Store}{Content}", _kind, _source.Name, Describe(_current));
        }
        catch (UserError e)
        {
            _log.LogWarning("{Reason}. The previous one stays in use", e.Message);
        }
    }

    private (byte[], T) Open(StoreSource source, Func<T, string?> objection)
    {
        try
        {
            var bytes = source.Read();
            var content = _open(bytes, source);
            return objection(content) is { } why ? throw new InvalidDataException(why) : (bytes, content);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw new UserError($"the {_kind} {source} can't be used: {Properties.Shown(e.Message)}");
        }
    }
}
