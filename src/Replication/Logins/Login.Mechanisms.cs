using Step = Reference.Kernel.Step<Reference.Replication.Logins.LoginState, Reference.Replication.Logins.LoginEffect>;

namespace Reference.Replication.Logins;

/// <summary>The SASL mechanisms: PLAIN, SCRAM and OAUTHBEARER.</summary>
internal partial class Login
{
    private const string BadToken = """{"status":"invalid_token"}""";

    /// <summary>PLAIN (RFC 4616) has one token: <c>authzid NUL user NUL password</c>.</summary>
    [Rule("SEC-SASL-3")]
    protected virtual Step OnPassword(LoginState s, string token, long nowMs, IAccounts accounts)
    {
        if (token.Split('\0', 4) is not [var authorizationId, [_, ..] user, [_, ..] given])
            return Fail(s, "its token doesn't have a user name and a password");
        var password = accounts.PasswordOf(user);
        var isRight = SaslText.AreSameSecret(given, password ?? "");
        if (password is null) return Fail(s, $"the listener's JAAS configuration has no option user_{user}");
        if (!isRight) return Fail(s, $"wrong password for {user}");

        return Admit(s, new(user, authorizationId), nowMs);
    }

    /// <summary>
    /// Answers SCRAM's client-first message with a challenge. An unknown user gets a fake challenge and fails only at
    /// the proof, so that a client can't find out which users exist.
    /// </summary>
    [Rule("SEC-SASL-4")]
    protected virtual Step OnScramGreeting(LoginState s, string token, string ownNonce, IAccounts accounts)
    {
        if (ScramGreeting.Parse(token) is not { } greeting)
            return Fail(s, "its first token is malformed, or asks for channel binding or a delegation token");

        var mechanism = ScramMechanism.Find(s.Mechanism)!;
        var credential = accounts.CredentialOf(greeting.User, mechanism)
            ?? ScramCredential.Decoy(mechanism, accounts.Seed, greeting.User);
        var challenge = new ScramChallenge(greeting.Nonce + ownNonce, credential.Salt, credential.Iterations);
        return new(s with { Awaited = new ScramProof(greeting, challenge.Nonce, challenge.Text) },
            [new Challenge(challenge.Text)]);
    }

    /// <summary>
    /// Checks SCRAM's client-final message against the current credential, so that a credential revoked during the
    /// exchange no longer works.
    /// </summary>
    [Rule("SEC-SASL-4")]
    protected virtual Step OnScramProof(LoginState s, ScramProof awaited, string token, long nowMs, IAccounts accounts)
    {
        var (greeting, mechanism) = (awaited.Greeting, ScramMechanism.Find(s.Mechanism)!);
        if (ScramAnswer.Parse(token) is not { } answer) return Fail(s, "its last token is malformed");
        if (answer.Binding != greeting.Binding) return Fail(s, "its last token doesn't repeat the first one's header");
        if (!IsOfThisExchange(awaited, answer.Nonce)) return Fail(s, "its last token has another exchange's nonce");

        var transcript = answer.Transcript(greeting, awaited.Challenge);
        var known = accounts.CredentialOf(greeting.User, mechanism);
        var credential = known ?? ScramCredential.Decoy(mechanism, accounts.Seed, greeting.User);
        var isRight = credential.IsProvenBy(answer.Proof, transcript);
        if (known is null) return Fail(s, $"{greeting.User} has no credential for this mechanism");
        if (!isRight) return Fail(s, $"wrong password for {greeting.User}");

        return Admit(s, new(greeting.User, greeting.AuthorizationId, credential.Confirmation(transcript)), nowMs);
    }

    /// <summary>
    /// Returns whether the client has repeated this exchange's nonce. It may be prefixed with the client's nonce once
    /// more, as librdkafka before 2.6.1 does.
    /// </summary>
    [Rule("SEC-SASL-5")]
    protected virtual bool IsOfThisExchange(ScramProof awaited, string nonce) =>
        nonce == awaited.Nonce || nonce == awaited.Greeting.Nonce + awaited.Nonce;

    /// <summary>OAUTHBEARER (RFC 7628) begins with <c>n,a=authzid,^Aauth=Bearer token^A^A</c>. Other pairs are
    /// extensions, which have no effect.</summary>
    [Rule("SEC-SASL-6")]
    protected virtual Step OnBearer(LoginState s, string token)
    {
        const string Start = "auth=Bearer ";
        if (SaslText.SplitHeader(token) is not var (authorizationId, rest)
            || rest.Split('\u0001') is not ["", .. var pairs, "", ""]
            || pairs.Where(p => p.StartsWith(Start, StringComparison.OrdinalIgnoreCase)).ToList() is not [var one])
            return Fail(s, "its first token is malformed");

        return new(s with { Awaited = new BearerVerdict(authorizationId) },
            [new CheckBearer(one[Start.Length..].TrimStart(' '))]);
    }

    /// <summary>
    /// Completes an OAUTHBEARER login. As RFC 7628 demands, a rejected token first gets an error challenge, and the
    /// login fails only after the client's reply.
    /// </summary>
    [Rule("SEC-SASL-6")]
    protected virtual Step OnBearerChecked(LoginState s, BearerChecked m)
    {
        if (s.Awaited is not BearerVerdict awaited) return new(s, [], "no token waits for a verdict");
        if (m.Subject is not null) return Admit(s, new(m.Subject, awaited.AuthorizationId, "", m.RemainingMs), m.NowMs);

        return new(s with { Awaited = new Resignation() },
            [new Audit($"{s.Mechanism}: {m.Fault}"), new Challenge(BadToken)]);
    }

    private static Step OnResignation(LoginState s) =>
        new(Dismissed(s), [new Dismiss(LoginError.AuthenticationFailed, BadToken)]);
}
