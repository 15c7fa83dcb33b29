using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;
using Reference.Broker.Settings;
using Reference.Hosting;

namespace Reference.Broker.Logins;

/// <summary>The identity provider's public keys. A login makes the broker read them again if they are old, or if its
/// token names a key that they lack, as after a rotation.</summary>
/// <remarks>Strangers choose the names in their tokens, so reads run one at a time, with pauses. While reads fail, the
/// last keys stay in use.</remarks>
internal sealed class SigningKeys(BearerSettings settings, IClock clock, ILogger log)
{
    private readonly object _gate = new();
    private Loaded _loaded = new("", [], 0);
    private Task _reading = Task.CompletedTask;
    private long _nextReadMs, _pauseMs = settings.PauseMs.Min;

    /// <exception cref="IOException">The keys can't be read.</exception>
    public async Task LoadAsync()
    {
        var text = await settings.Keys.ReadAsync(null, default).ConfigureAwait(false);
        Volatile.Write(ref _loaded, new(text, Parse(text), clock.NowMs));
    }

    /// <param name="id">The key that a token names, or an empty text.</param>
    public async Task<ImmutableArray<SecurityKey>> GetAsync(string id)
    {
        var loaded = Volatile.Read(ref _loaded);
        var isKnown = id.Length == 0 || loaded.Keys.Any(key => key.KeyId == id);
        if (isKnown && clock.NowMs - loaded.AtMs < settings.RefreshMs) return loaded.Keys;
        Task reading;
        lock (_gate)
        {
            if (_reading.IsCompleted && clock.NowMs >= _nextReadMs) _reading = ReadAgainAsync(loaded.Text);
            reading = _reading;
        }
        await reading.ConfigureAwait(false);
        return Volatile.Read(ref _loaded).Keys;
    }

    private async Task ReadAgainAsync(string before)
    {
        try
        {
            await LoadAsync().ConfigureAwait(false);
        }
        catch (IOException e)
        {
            log.LogWarning("the broker keeps its keys for bearer tokens: {Reason}", e.Message);
        }
        lock (_gate)
        {
            if (_loaded.Text != before) _pauseMs = settings.PauseMs.Min;
            (_nextReadMs, _pauseMs) = (clock.NowMs + _pauseMs, Math.Min(2 * _pauseMs, settings.PauseMs.Max));
        }
    }

    /// <summary>A set without keys is valid: with it, the provider revokes all tokens.</summary>
    private ImmutableArray<SecurityKey> Parse(string text)
    {
        try
        {
            if (text.Contains("\"keys\"", StringComparison.Ordinal))
                return [.. new JsonWebKeySet(text).GetSigningKeys().Where(key => key is AsymmetricSecurityKey)];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The library has many kinds of errors, and their messages quote the file.
        }
        throw new IOException($$"""{{settings.Keys}} isn't a JWKS, which has the form {"keys":[…]}""");
    }

    private sealed record Loaded(string Text, ImmutableArray<SecurityKey> Keys, long AtMs);
}
