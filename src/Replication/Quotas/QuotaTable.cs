namespace Reference.Replication.Quotas;

/// <summary>What a quota limits, in units a second.</summary>
internal enum QuotaKind
{
    ProducedBytes,
    FetchedBytes,

    /// <summary>The time that the broker spends on requests, in hundredths of a second.</summary>
    RequestTime,

    /// <summary>Partitions that are created or deleted.</summary>
    Mutations,

    /// <summary>New connections from one address.</summary>
    Connections,
}

/// <summary>One part of a quota's entity: a name, the default for all names, or nothing.</summary>
internal readonly record struct QuotaName(string? Name, bool IsDefault)
{
    public static readonly QuotaName None = default, Default = new(null, IsDefault: true);

    public static QuotaName Of(string name) => new(name, IsDefault: false);
}

/// <summary>Whom a quota is for: a user, a client id, both, or an address.</summary>
internal readonly record struct QuotaEntity(QuotaName User, QuotaName Client, QuotaName Address = default);

/// <summary>The limit for one client.</summary>
/// <param name="Rate">The units a second.</param>
/// <param name="Account">Those who share the rate. It has names, and no defaults.</param>
internal readonly record struct Quota(double Rate, QuotaEntity Account);

/// <summary>The quotas that operators have set.</summary>
internal sealed record QuotaTable(ImmutableDictionary<(QuotaEntity Entity, QuotaKind Kind), double> Rates)
{
    public static readonly QuotaTable Empty = new([]);

    /// <summary>Returns the quota of the most specific entry for a client, or null if it has no limit.</summary>
    [Rule("SEC-QUOTA-1")]
    public Quota? Find(QuotaKind kind, string user, string clientId)
    {
        var (u, c) = (QuotaName.Of(user), QuotaName.Of(clientId));
        foreach (var ofUser in (ReadOnlySpan<QuotaName>)[u, QuotaName.Default, QuotaName.None])
            foreach (var ofClient in (ReadOnlySpan<QuotaName>)[c, QuotaName.Default, QuotaName.None])
                if (Rates.TryGetValue((new(ofUser, ofClient), kind), out var rate))
                    return new(rate, new(ofUser.IsDefault ? u : ofUser, ofClient.IsDefault ? c : ofClient));
        return null;
    }

    /// <summary>Returns how many connections an address may open, or null if it has no limit.</summary>
    [Rule("SEC-QUOTA-6")]
    public Quota? OfAddress(string address)
    {
        var own = new QuotaEntity(QuotaName.None, QuotaName.None, QuotaName.Of(address));
        return Rates.TryGetValue((own, QuotaKind.Connections), out var rate)
            || Rates.TryGetValue((own with { Address = QuotaName.Default }, QuotaKind.Connections), out rate)
                ? new(rate, own)
                : null;
    }
}
