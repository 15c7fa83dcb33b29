using System.Net;
using Reference.Broker.Connections;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Replication.Quotas;

namespace Reference.Broker.Quotas;

/// <summary>Applies <c>max.connection.creation.rate</c> and the quotas of addresses.</summary>
/// <param name="settings">Returns the settings with the changes that an operator has made.</param>
/// <param name="accounts">Has the quotas of addresses.</param>
/// <param name="clock">The broker's clock.</param>
/// <param name="audit">Hears of connections that wait or are closed.</param>
internal sealed class ConnectionRates(
    Func<BrokerSettings> settings, QuotaAccounts accounts, IClock clock, AuditLog audit) : IConnectionRates
{
    private const string AllListeners = "";
    private const int MaxWaitMs = 1000, ReportEveryMs = 60_000;

    private readonly Dictionary<string, Debt> _debts = [];
    private long _nextReportMs = long.MinValue;

    [Rule("SEC-QUOTA-6")]
    public Task PaceAsync(string? listener)
    {
        var now = settings();
        var ofAll = ConnectionLimits.IsOnlyForBrokers(now, listener) ? int.MaxValue : now.Quotas.ConnectionRate;
        var own = now.Quotas.LimitOf(listener, QuotaSettings.ConnectionRateKey);
        var waitMs = Math.Max(Charge(AllListeners, ofAll), Charge(listener ?? AllListeners, own));
        return waitMs == 0 ? Task.CompletedTask : clock.Delay(waitMs, default);
    }

    [Rule("SEC-QUOTA-6")]
    public async ValueTask<bool> AdmitAsync(IPAddress address)
    {
        if (accounts.Table.Rates.IsEmpty) return true;
        var spelt = StoredQuotas.Spell(address);
        if (accounts.Table.OfAddress(spelt) is not { } quota) return true;
        if (accounts.Room(QuotaKind.Connections, quota) < 1)
        {
            accounts.Report(QuotaKind.Connections, quota, spelt, MaxWaitMs);
            await clock.Delay(MaxWaitMs, default).ConfigureAwait(false);
            if (accounts.Room(QuotaKind.Connections, quota) < 1) return false;
        }
        accounts.Charge(QuotaKind.Connections, quota, 1);
        return true;
    }

    private long Charge(string listener, int rate)
    {
        if (rate == int.MaxValue) return 0;
        var windows = accounts.Settings.OfClients;
        lock (_debts)
        {
            var now = clock.NowMs;
            var debt = _debts[listener] = _debts.GetValueOrDefault(listener).After(1, rate, now);
            var waitMs = Math.Min(debt.WaitMs(rate, windows, now), MaxWaitMs);
            if (waitMs == 0 || now < _nextReportMs) return waitMs;
            _nextReportMs = now + ReportEveryMs;
            audit.Refuse(RefusalKind.Limit, listener is AllListeners ? "all listeners" : $"the listener {listener}",
                $"new connections wait, because they are beyond {QuotaSettings.ConnectionRateKey}={rate}");
            return waitMs;
        }
    }
}
