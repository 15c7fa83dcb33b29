using Microsoft.Extensions.Logging;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Logins;

namespace Reference.Broker.Logins;

/// <summary>The users that a cluster keeps in its ensemble.</summary>
internal interface IStoredUsers
{
    /// <inheritdoc cref="IAccounts.Seed"/>
    string Seed { get; }

    /// <summary>Returns a value of the user's znode, or null if there is none.</summary>
    string? SettingOf(string user, string key);
}

/// <summary>What the logins of one listener share.</summary>
internal sealed record LoginDesk(
    string Listener, ListenerLogins Settings, IAccounts Accounts, AuditLog Audit, IClock Clock)
{
    public Login Core { get; } = new(Settings.Offer);

    public BearerCheck? Bearer { get; private init; }

    /// <summary>Reads the keys for bearer tokens whenever they are old, until the broker closes.</summary>
    public Task Refreshing { get; private init; } = Task.CompletedTask;

    /// <exception cref="UserError">The keys for bearer tokens can't be read.</exception>
    public static async Task<ImmutableDictionary<string, LoginDesk>> OpenAllAsync(LoginSettings settings,
        IStoredUsers cluster, AuditLog audit, IClock clock, ILogger log, CancellationToken closing)
    {
        var desks = ImmutableDictionary.CreateBuilder<string, LoginDesk>();
        foreach (var (name, logins) in settings.Listeners)
        {
            var desk = new LoginDesk(name, logins, new StoredAccounts(logins, cluster), audit, clock);
            desks[name] = await desk.OpenAsync(log, closing).ConfigureAwait(false);
        }
        return desks.ToImmutable();
    }

    /// <summary>Returns the desk with its keys for bearer tokens.</summary>
    /// <exception cref="UserError">The keys can't be read.</exception>
    public async Task<LoginDesk> OpenAsync(ILogger log, CancellationToken closing = default)
    {
        // If the machine's cryptography is missing, the start must fail, and not the first stranger's login.
        SaslText.AreSameSecret("", "");
        if (Settings.Bearer is not { } bearer) return this;
        var keys = new SigningKeys(bearer, Clock, log);
        try
        {
            await keys.LoadAsync().ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new UserError($"{LoginKeys.Jwks.Name}: {e.Message}");
        }
        return this with { Bearer = new(bearer, keys, Clock), Refreshing = keys.KeepFreshAsync(closing) };
    }

    private sealed class StoredAccounts(ListenerLogins settings, IStoredUsers cluster) : IAccounts
    {
        public string Seed => cluster.Seed;

        public string? PasswordOf(string user) => settings.Passwords.GetValueOrDefault(user);

        public ScramCredential? CredentialOf(string user, ScramMechanism mechanism) =>
            cluster.SettingOf(user, mechanism.Name) is { } text ? ScramCredential.Parse(mechanism, text) : null;
    }
}
