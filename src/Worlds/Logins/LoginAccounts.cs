using Reference.Replication.Logins;

namespace Reference.Worlds.Logins;

/// <summary>What a client tries to log in with.</summary>
/// <param name="User">The name that it wants to prove.</param>
/// <param name="HasSecret">Whether it has that user's password or token. If not, it guesses or forges one.</param>
/// <param name="ActsAs">The name under which it asks to act, or an empty text.</param>
internal sealed record Attempt(string User, bool HasSecret, string ActsAs = "")
{
    public const string Alice = "alice", Mallory = "mallory", Guest = "guest", Unknown = "bob";

    /// <summary>The first attempt is Alice's, and the others are Mallory's.</summary>
    public static readonly ImmutableArray<Attempt> All =
    [
        new(Alice, true), new(Mallory, true), new(Guest, true), new(Mallory, true, ActsAs: Alice), new(Alice, false),
        new(Unknown, false),
    ];

    private string Password => HasSecret ? LoginAccounts.SecretOf(User) : "a guess";

    /// <summary>Mallory uses Alice's nonce, so that she can repeat Alice's exchange.</summary>
    private ScramGreeting Greeting => ScramGreeting.Of(User, "client", ActsAs);

    public string FirstToken(string mechanism) => mechanism switch
    {
        Mechanisms.Plain => $"{ActsAs}\0{User}\0{Password}",
        Mechanisms.Bearer =>
            $"n,{(ActsAs is "" ? "" : $"a={ActsAs}")},\u0001auth=Bearer {(HasSecret ? User : "forged")}\u0001\u0001",
        _ => Greeting.Text,
    };

    /// <summary>Answers a SCRAM challenge, or confirms the refusal of a bearer token.</summary>
    public string Answer(string challenge, bool repeatsNonce) => ScramChallenge.Parse(challenge) is { } asked
        ? ScramAnswer.Of(LoginAccounts.Scram, SaslText.Encode(Password), Greeting, challenge,
            repeatsNonce ? Greeting.Nonce + asked.Nonce : asked.Nonce).Text
        : "\u0001";
}

/// <summary>The users of the simulated broker.</summary>
/// <param name="HasMallory">False once the operator has deleted her.</param>
/// <param name="HasBob">True only to ask what a client would hear if he existed.</param>
internal sealed record LoginAccounts(bool HasMallory, bool HasBob = false) : IAccounts
{
    public static readonly ScramMechanism Scram = ScramMechanism.Sha256;

    public string Seed => "the cluster's id";

    public static string SecretOf(string user) => $"the password of {user}";

    public bool Has(string user) => user switch
    {
        Attempt.Mallory => HasMallory,
        Attempt.Unknown => HasBob,
        _ => user is Attempt.Alice or Attempt.Guest,
    };

    public string? PasswordOf(string user) => Has(user) ? SecretOf(user) : null;

    /// <summary>A password serves as its own salted form, because stretching it would only slow the search.</summary>
    public ScramCredential? CredentialOf(string user, ScramMechanism mechanism) => Has(user)
        ? ScramCredential.Of(
            mechanism, SaslText.Encode(SecretOf(user)), SaslText.Encode(user), ScramMechanism.MinIterations)
        : null;
}
