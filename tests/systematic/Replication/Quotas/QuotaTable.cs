using Reference.Replication.Quotas;
using static Reference.Replication.Quotas.QuotaName;

namespace Reference.Systematic.Replication.Quotas;

public sealed class QuotaTableTests
{
    [Fact, Trait("Rule", "SEC-QUOTA-1")]
    public void The_most_specific_quota_entry_applies_and_determines_which_clients_share_it()
    {
        var (u, c) = (Of("u"), Of("c"));
        (QuotaEntity Entry, QuotaEntity Account)[] order =
        [
            (new(u, c), new(u, c)), (new(u, Default), new(u, c)), (new(u, None), new(u, None)),
            (new(Default, c), new(u, c)), (new(Default, Default), new(u, c)), (new(Default, None), new(u, None)),
            (new(None, c), new(None, c)), (new(None, Default), new(None, c)),
        ];
        var rates = order.Index().ToImmutableDictionary(e => (e.Item.Entry, QuotaKind.FetchedBytes), e => 1.0 + e.Index)
            .Add((new(Of("other"), c), QuotaKind.FetchedBytes), 99).Add((new(u, c), QuotaKind.ProducedBytes), 99);

        foreach (var (index, (entry, account)) in order.Index())
        {
            Assert.Equal(new Quota(1 + index, account), new QuotaTable(rates).Find(QuotaKind.FetchedBytes, "u", "c"));
            rates = rates.Remove((entry, QuotaKind.FetchedBytes));
        }
        Assert.Null(new QuotaTable(rates).Find(QuotaKind.FetchedBytes, "u", "c"));
    }
}
