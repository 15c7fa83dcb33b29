namespace Reference.Replication.Quotas;

/// <summary>What a quota limits. Each limit is a rate per second.</summary>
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

/// <summary>One component of a quota entity, such as its user: a specific name, the default, or absent.</summary>
internal readonly record struct QuotaName(string? Name, bool IsDefault)
{
    public static readonly QuotaName None = default, Default = new(null, IsDefault: true);

    public static QuotaName Of(string name) => new(name, IsDefault: false);
}

/// <summary>The entity to which a quota applies: a user, a client id, both, or an IP address.</summary>
internal readonly record struct QuotaEntity(QuotaName User, QuotaName Client, QuotaName Address = default);

/// <summary>The quota that applies to one client.</summary>
/// <param name="Rate">The limit per second.</param>
/// <param name="Account">The clients that share this limit. Defaults are replaced by the actual names.</param>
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

    /// <summary>Returns the connection rate quota of an IP address, or null if it has none.</summary>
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
