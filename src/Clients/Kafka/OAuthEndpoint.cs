using System.Text;
using Reference.Hosting;
using Reference.Hosting.Jaas;

namespace Reference.Clients.Kafka;

/// <summary>A file or an HTTP address that the operator's own configuration names, for tokens or for the keys that
/// sign them. Redirections aren't followed, so no other address is ever reached.</summary>
internal sealed class OAuthEndpoint
{
    private const int MaxBytes = 1024 * 1024, TimeoutSeconds = 5;

    private readonly string? _path;
    private readonly Uri? _url;

    private OAuthEndpoint(string? path, Uri? url) => (_path, _url) = (path, url);

    public bool IsFile => _path is not null;

    /// <exception cref="UserError">The value is no such address.</exception>
    public static OAuthEndpoint Parse(string key, string value)
    {
        if (FileUrl.PathOf(value) is { Length: > 0 } path) return new(path, null);
        return Uri.TryCreate(value, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "" }
            ? new(null, url)
            : throw new UserError($"{key} must begin with https://, http:// or file:, and contain no password");
    }

    /// <summary>Java takes the trusted certificates for this address from options of the login module.</summary>
    /// <exception cref="UserError">The module has such options.</exception>
    public static void RefuseTlsOptions(JaasEntry? entry)
    {
        if (entry?.Options.Keys.Any(name => name.StartsWith("ssl.", StringComparison.Ordinal)) == true)
            throw new UserError($"{entry.Source}: the login module's options ssl.* aren't supported. Remove them, and "
                + "name the identity provider's CA file in the environment variable SSL_CERT_FILE");
    }

    /// <param name="prepare">Changes the HTTP request, which is a GET.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="IOException">The text can't be had. The message shows nothing of it.</exception>
    public async Task<string> ReadAsync(Action<HttpRequestMessage>? prepare, CancellationToken cancellation)
    {
        try
        {
            return _path is null ? await DownloadAsync(prepare, cancellation).ConfigureAwait(false) : ReadFile(_path);
        }
        catch (Exception e) when (e is IOException or HttpRequestException or UnauthorizedAccessException
            or ArgumentException or InvalidOperationException
            || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            throw new IOException($"{this} can't be read: {Properties.Shown(e.GetBaseException().Message)}", e);
        }
    }

    /// <summary>The address without its query, which may hold a key.</summary>
    public override string ToString() => Properties.Shown(_path ?? _url!.GetLeftPart(UriPartial.Path));

    private static string ReadFile(string path)
    {
        using var file = File.OpenRead(path);
        if (!file.CanSeek || file.Length > MaxBytes) throw new IOException($"it is no file of up to {MaxBytes} bytes");
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return Encoding.UTF8.GetString(bytes);
    }

    private async Task<string> DownloadAsync(Action<HttpRequestMessage>? prepare, CancellationToken cancellation)
    {
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false })
        {
            MaxResponseContentBufferSize = MaxBytes,
            Timeout = TimeSpan.FromSeconds(TimeoutSeconds),
        };
        using var request = new HttpRequestMessage(HttpMethod.Get, _url);
        request.Headers.Accept.Add(new("application/json"));
        prepare?.Invoke(request);
        using var response = await http.SendAsync(request, cancellation).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode) throw new IOException($"the HTTP status is {(int)response.StatusCode}");
        return await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
    }
}
