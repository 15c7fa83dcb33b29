namespace Reference.Conformance;

/// <summary>A difference, with the script that shows it, and the departure that explains it, if one does.</summary>
internal sealed record Case(Script Script, Difference Difference, Departure? Departure);

/// <summary>The result of one script on both servers.</summary>
internal sealed record Trial(ImmutableArray<Exchange> Theirs, List<Case> Cases)
{
    public IEnumerable<Case> Unexplained => Cases.Where(one => one.Departure is null);

    public IEnumerable<Case> Explained => Cases.Where(one => one.Departure is not null);

    public Case? Like(Case other) =>
        Unexplained.FirstOrDefault(one => one.Difference.Signature == other.Difference.Signature);
}

/// <summary>Runs scripts on our server, and on another one or its recording.</summary>
internal sealed class ServerPair(Protocol protocol, Survey survey, string prefix, Endpoint ours)
{
    private int _runs;

    public Endpoint? Theirs { get; init; }

    /// <summary>Stands for the other server if there is no <see cref="Theirs"/>.</summary>
    public Recording? Recording { get; init; }

    public ImmutableArray<Departure> Departures { get; init; } = protocol.Departures;

    public bool HasLeftovers { get; private set; }

    public async Task<Trial> TryAsync(Script script, TimeSpan pause, CancellationToken stop)
    {
        var recorded = Recording?.Conversations[script.Number];
        var our = await RunAsync(ours, recorded);
        var their = recorded ?? await RunAsync(Theirs!, our);
        List<Case> cases = [];
        foreach (var difference in Difference.Between(our, their))
        {
            var departure = Departures.FirstOrDefault(departure => departure.Explains(difference));
            cases.Add(new(script.Through(difference.Their.Step), difference, departure));
            if (departure is { ChangesState: true }) return new(their[..(difference.Before.Length + 1)], cases);
        }
        return new([.. their.TakeWhile((one, i) => one.Request == our.ElementAtOrDefault(i)?.Request)], cases);

        async Task<ImmutableArray<Exchange>> RunAsync(Endpoint server, ImmutableArray<Exchange>? expected)
        {
            var own = $"{prefix}{Interlocked.Increment(ref _runs):x6}-";
            var conversation = protocol.Begin(new(server, script, own, pause, expected, stop), survey);
            try
            {
                return await conversation.RunAsync();
            }
            finally
            {
                if (conversation.HasLeftovers) HasLeftovers = true;
            }
        }
    }

    public async Task<bool> IsTheirsDownAsync(int pings = 3)
    {
        try
        {
            if (Theirs is not null) await protocol.PingAsync(Theirs);
            return false;
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            return pings == 1 || e is TimeoutException or { Message: Exchange.TimedOut }
                || await IsTheirsDownAsync(pings - 1);
        }
    }
}
