using Microsoft.Extensions.Logging;

namespace Reference.Hosting.Tls;

/// <summary>A key store and a trust store that follow their files. If a file becomes unusable, its last good content
/// stays. Any thread may call it.</summary>
/// <remarks>Each use compares the files' bytes, which costs far less than a handshake. Times of modification would miss
/// a file that is replaced through a link, as Kubernetes does with secrets.</remarks>
internal sealed class TlsStores
{
    private readonly object _gate = new();
    private readonly TlsSettings _settings;
    private readonly ILogger _log;
    private Seen _seenKeys, _seenTrust;
    private KeyStore? _keys;
    private TrustStore _trust;
    private bool _areKeysRefused;

    /// <exception cref="UserError">A store can't be used. The message names it.</exception>
    public TlsStores(TlsSettings settings, ILogger log)
    {
        (_settings, _log) = (settings, log);
        (_seenKeys, _seenTrust) = (Seen.Of(settings.Keys), Seen.Of(settings.Trust));
        _trust = OpenTrust(_seenTrust);
        _keys = OpenKeys(_seenKeys, _trust);
        if (_keys is not null && Certificates.WhyOutOfDate(_keys.Certificate) is { } why)
            log.LogWarning("the certificate in the key store {Store} {Why}, so others refuse it", settings.Keys, why);
    }

    public (KeyStore? Keys, TrustStore Trust) Current
    {
        get
        {
            lock (_gate)
            {
                Reload(_seenKeys.Source, _seenTrust.Source);
                return (_keys, _trust);
            }
        }
    }

    /// <summary>Tests whether other stores could replace the present ones.</summary>
    /// <exception cref="UserError">They can't.</exception>
    public void Check(StoreSource? keys, StoreSource? trust)
    {
        lock (_gate) OpenKeys(Seen.Of(keys), OpenTrust(Seen.Of(trust)));
    }

    /// <summary>Follows other sources from now on.</summary>
    public void Follow(StoreSource? keys, StoreSource? trust)
    {
        lock (_gate) if (keys != _seenKeys.Source || trust != _seenTrust.Source) Reload(keys, trust);
    }

    [Rule("SEC-TLS-3")]
    private void Reload(StoreSource? keySource, StoreSource? trustSource)
    {
        var (keys, trust) = (Seen.Of(keySource), Seen.Of(trustSource));
        var (keysDiffer, trustDiffers) = (!keys.IsLike(_seenKeys), !trust.IsLike(_seenTrust));
        (_seenKeys, _seenTrust) = (keys, trust);
        if (trustDiffers && Try(() => _trust = OpenTrust(trust)))
            _log.LogInformation("loaded the new trust store {Store}", trustSource?.Name ?? "of the system");

        // A new certificate may have come before its authority.
        if (!keysDiffer && !(trustDiffers && _areKeysRefused)) return;
        _areKeysRefused = !Try(() => _keys = OpenKeys(keys, _trust));
        if (!_areKeysRefused && _keys is { Certificate: var own })
            _log.LogInformation("loaded the new key store {Store}: {Subject}, valid until {End}",
                keySource, Certificates.Show(own), Certificates.Show(own.NotAfter));
    }

    private bool Try(Action load)
    {
        try
        {
            load();
            return true;
        }
        catch (UserError e)
        {
            _log.LogWarning("{Reason}. The previous one stays in use", e.Message);
            return false;
        }
    }

    private static TrustStore OpenTrust(Seen seen) => seen.Open(TrustStore.Kind, TrustStore.Of) ?? TrustStore.OfSystem;

    private KeyStore? OpenKeys(Seen seen, TrustStore trust) => seen.Open(KeyStore.Kind, (bytes, source) =>
    {
        var keys = KeyStore.Of(bytes, source);
        if (_keys is not null && RefuseSuccessor(_keys, keys) is { } why) throw new InvalidDataException(why);
        return _settings.MustTrustItself && trust.Refuse(keys) is { } distrust
            ? throw new InvalidDataException($"the other servers would refuse it, because {distrust}")
            : keys;
    });

    private string? RefuseSuccessor(KeyStore old, KeyStore next)
    {
        // A certificate that isn't valid yet is no worse than one that has expired.
        var wasValid = Certificates.WhyOutOfDate(old.Certificate) is null;
        if (wasValid && Certificates.WhyOutOfDate(next.Certificate) is { } why) return $"its certificate {why}";
        var (before, after) = (JavaName.Of(old.Certificate.SubjectName), JavaName.Of(next.Certificate.SubjectName));
        if (!_settings.AllowsNewSubject && before != after)
            return $"its subject is {after} instead of {before}, which needs ssl.allow.dn.changes=true";
        return !_settings.AllowsFewerHosts && old.Hosts.Except(next.Hosts).FirstOrDefault() is { } lost
            ? $"its certificate lacks the name {lost}, which needs ssl.allow.san.changes=true"
            : null;
    }

    /// <summary>The bytes of a store at one moment, or why they can't be read.</summary>
    private readonly record struct Seen(StoreSource? Source, byte[] Bytes, string? Fault)
    {
        public static Seen Of(StoreSource? source)
        {
            try
            {
                return new(source, source?.Read() ?? [], null);
            }
            catch (IOException e)
            {
                return new(source, [], e.Message);
            }
        }

        public bool IsLike(Seen other) =>
            Source == other.Source && Fault == other.Fault && Bytes.AsSpan().SequenceEqual(other.Bytes);

        public T? Open<T>(string kind, Func<byte[], StoreSource, T> open) where T : class
        {
            try
            {
                if (Fault is not null) throw new InvalidDataException(Fault);
                return Source is null ? null : open(Bytes, Source);
            }
            catch (InvalidDataException e)
            {
                throw new UserError($"the {kind} {Source} can't be used: {Properties.Shown(e.Message)}");
            }
        }
    }
}
