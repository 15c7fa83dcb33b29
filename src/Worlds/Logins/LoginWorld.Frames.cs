using Reference.Checking;
using Reference.Replication.Logins;

namespace Reference.Worlds.Logins;

/// <summary>Sends a client's frame through the core, and checks what the client hears.</summary>
internal sealed partial record LoginWorld
{
    private LoginWorld Send(Move move)
    {
        var before = LinkOf(move.Owner);
        var attempt = Attempt.All[move.Kind == Begin ? move.Detail : before.Tried];
        var token = TokenOf(move, attempt, before);
        var input = InputOf(move, token);
        var (state, effects) = Host(before.Broker, input, Accounts);
        var sent = AfterSending(before, move, attempt) with { Broker = state };
        var link = effects.Aggregate(sent, (heard, effect) => AfterHearing(heard, effect, move));
        var world = this with
        {
            _alice = move.Owner == Alice ? link : _alice,
            _mallory = move.Owner == Mallory ? link : _mallory,
            _overheard = _overheard ?? (IsScram && move is { Kind: Answer, Owner: Alice } ? token : null),
            _effects = effects,
            _sender = move.Owner,
            Reached = Reached | GoalsOf(move, before, effects),
        };
        world = world.CheckAnswer(move, before);
        if (effects.OfType<Pass>().FirstOrDefault() is { } pass) world = world.CheckRequest(pass.User, before);
        return attempt.User == Attempt.Unknown
            ? world.CheckSecrecy(Host(before.Broker, input, Accounts with { HasBob = true }).Effects)
            : world;
    }

    private string? TokenOf(Move move, Attempt attempt, Link link) => move.Kind switch
    {
        Begin => attempt.FirstToken(_setup.Mechanism),
        Answer => attempt.Answer(link.Asked!, repeatsNonce: move.Detail == 1),
        Replay => _overheard,
        _ => null,
    };

    /// <summary>Only Mallory repeats tokens, and only Alice's, so one nonce for each client stands for all.</summary>
    private LoginInput InputOf(Move move, string? token) =>
        token is not null ? new TokenArrived(_now, SaslText.Encode(token), $"-{(move.Owner == Alice ? 17 : 42)}")
        : move.Kind == Handshake ? new HandshakeArrived(_now, MechanismOf(move), Version: 1)
        : new RequestArrived(_now, AsksForVersions: move.Kind == Versions);

    private string MechanismOf(Move handshake) => handshake.Detail == 0 ? _setup.Mechanism : "GSSAPI";

    /// <summary>The host's check of a bearer token is right by assumption: a genuine token is its user's
    /// name.</summary>
    private (LoginState State, ImmutableArray<LoginEffect> Effects) Host(
        LoginState s, LoginInput input, IAccounts users)
    {
        var (state, effects, _) = _core.Take(s, input, users);
        if (effects is not [CheckBearer { Token: var user }]) return (state, effects);
        var isValid = Accounts.Has(user) && _now < TokenEndOf(user);
        return Host(state, new BearerChecked(_now, isValid ? user : null, TokenEndOf(user) - _now, "bad token"), users);
    }

    private long TokenEndOf(string user) => IsBearer && user == Attempt.Mallory ? 1 : _now + LoginSetup.Lifetime + 1;

    /// <summary>Notes which secret the client has really used, if the frame is the last token of an exchange.</summary>
    private Link AfterSending(Link link, Move move, Attempt attempt)
    {
        var isLast = IsScram
            ? move.Kind == Answer
            : move.Kind == Begin && link.Progress >= Progress.Accepted;
        if (!isLast || link.IsClosed) return link;
        if (!attempt.HasSecret || !Accounts.Has(attempt.User) || _now >= TokenEndOf(attempt.User))
            return link with { HasFailed = true };
        var proof = new Use(attempt.User, Math.Min(_now + LoginSetup.Lifetime, TokenEndOf(attempt.User)));
        return link with { Uses = link.Uses.RemoveAll(old => old.User == proof.User).Add(proof) };
    }

    private Link AfterHearing(Link link, LoginEffect effect, Move move) => effect switch
    {
        TellVersions => link with { Progress = Progress.Ready },
        AcceptHandshake => link with { Progress = Progress.Accepted },
        Challenge e => link with
        {
            Progress = Progress.Challenged,
            Asked = e.Token,
            Tried = move.Kind == Begin ? move.Detail : link.Tried,
        },
        Welcome e => link with
        {
            Progress = Progress.Ready,
            Asked = null,
            Tried = 0,
            ToldUntil = e.LifetimeMs == 0 ? LoginState.Never : _now + e.LifetimeMs,
        },
        Pass e => link with { ActedAs = e.User },

        // Nothing may pass any more, so the client's past doesn't matter.
        Dismiss => new() { Broker = link.Broker, IsClosed = true, HasFailed = true },
        _ => link,
    };

    private static ulong GoalsOf(Move move, Link before, ImmutableArray<LoginEffect> effects) => effects switch
    {
        [Pass] => Served,
        [Welcome] when before.ToldUntil > 0 => Renewed,
        [.., Dismiss] when move.Kind == Request && before.Progress == Progress.Ready && before.ToldUntil > 0 => Expired,
        [.., Dismiss { Error: LoginError.AuthenticationFailed }] => Refused,
        _ => 0,
    };

    private LoginWorld CheckAnswer(Move move, Link before)
    {
        var isAnswered = move.Kind == Request ? _effects is [Pass] : _effects is [not (Dismiss or Pass)];
        var isServed = _effects.Any(effect => effect is Pass or Welcome);
        return Check(LoginInvariants.HonestClientsAreServed, (move.Owner == Alice, isAnswered), () =>
                new("The broker turns away an honest client.",
                    new("Alice has a valid secret, and sends what real clients send.", "", NodeOf(Alice)),
                    new($"Yet she hears {Heard(_effects)}.", "", BrokerNode)))
            .Check(LoginInvariants.FailureIsFinal, (before.HasFailed, isServed), () =>
                new("A connection gets more than one try.",
                    new($"{NameOf(_sender)} has already failed on this connection.", "", NodeOf(_sender)),
                    new("Yet the broker accepts her.", "So she can guess passwords without a pause.", BrokerNode)));
    }

    private LoginWorld CheckRequest(string user, Link before)
    {
        var until = before.Uses.FirstOrDefault(proof => proof.User == user)?.Until ?? LoginState.Never;
        return Check(LoginInvariants.NamesAreProven, (user, before.Uses.Select(proof => proof.User)), () =>
                Explain("A client acts as another user.", $"has never used a valid secret of {user}"))
            .Check(LoginInvariants.OldProofsEnd, (_now, until), () =>
                Explain("A login outlives its proof.", $"has proved the name {user} only until time {until}"))
            .Check(LoginInvariants.NamesNeverChange, (user, before.ActedAs), () =>
                Explain("A connection changes its user.", $"has sent a request as {before.ActedAs}"));

        Verdict Explain(string headline, string fact) => new(headline,
            new($"{NameOf(_sender)} {fact}.", "", NodeOf(_sender)),
            new($"Yet at time {_now} her request runs as {user}.", "", BrokerNode));
    }

    private LoginWorld CheckSecrecy(ImmutableArray<LoginEffect> ifKnown) =>
        Check(LoginInvariants.UsersStayHidden, (Heard(_effects), Heard(ifKnown)), () =>
            new("A stranger learns which users exist.",
                new($"There is no user {Attempt.Unknown}, and Mallory hears {Heard(_effects)}.", "", NodeOf(Mallory)),
                new($"If there were one, she would hear {Heard(ifKnown)}.", "", BrokerNode)));

    private static string Heard(ImmutableArray<LoginEffect> effects) => effects.LastOrDefault() switch
    {
        null or Audit or Dismiss { Error: LoginError.Silence } => "nothing",
        Dismiss e => $"the error {e.Error} (“{e.Message}”)",
        var effect => $"“{Text(effect)}”",
    };

    private LoginWorld Check<T>(Invariant<T> invariant, T facts, Func<Verdict> verdict) =>
        Breach is not null || !(_setup.CheckedIds.IsEmpty || _setup.CheckedIds.Contains(invariant.Rule))
        || invariant.Holds(facts)
            ? this
            : this with { Breach = new(invariant.Rule, invariant.Claim, verdict()) };
}
