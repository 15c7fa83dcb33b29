using Microsoft.Extensions.Logging;
using Reference.Hosting.Monitoring;

namespace Reference.Hosting;

/// <summary>What a server refuses a client or a peer for.</summary>
internal enum RefusalKind
{
    /// <summary>The TLS handshake failed, or the certificate isn't the right one.</summary>
    Tls,

    /// <summary>The client didn't prove who it is, or its login has expired.</summary>
    Login,

    /// <summary>The client lacks a right.</summary>
    Access,

    /// <summary>The client is beyond a rate, and has to wait.</summary>
    Quota,

    /// <summary>The client is beyond a limit on connections, time or size.</summary>
    Limit,
}

/// <summary>Gives each refusal of one server a line in the log, under the category <c>audit</c>, and counts it. Any
/// thread may call it.</summary>
/// <remarks>Strangers choose how often they are refused, so each kind gets a limited number of lines. Otherwise they
/// could fill the disk, or stall the server behind its log.</remarks>
internal sealed class AuditLog(ILoggerFactory logs, IClock clock)
{
    private const int LinesPerPeriod = 1000, PeriodMs = 10_000, MaxTextLength = 500;

    private readonly ILogger _log = logs.CreateLogger("audit");
    private readonly Tally[] _tallies = [.. Enum.GetValues<RefusalKind>().Select(_ => new Tally())];

    /// <summary>The number of refusals of each kind, also of those without a line.</summary>
    public Metric Refusals => new("security_refusals_total", "How many times this server has refused somebody.",
        [.. Enum.GetValues<RefusalKind>().Select(kind => new Sample(CountOf(kind), ("kind", NameOf(kind))))]);

    public long CountOf(RefusalKind kind) => Volatile.Read(ref _tallies[(int)kind].All);

    /// <param name="kind">What the refusal is for.</param>
    /// <param name="who">The address, and the principal if there is one.</param>
    /// <param name="cause">What was refused and why, so that an operator can mend it. It contains no secret.</param>
    public void Refuse(RefusalKind kind, string who, string cause)
    {
        var (tally, now) = (_tallies[(int)kind], clock.NowMs);
        long line;
        lock (tally)
        {
            tally.All++;
            if (now >= tally.PeriodEndMs) (tally.PeriodEndMs, tally.InPeriod) = (now + PeriodMs, 0);
            line = ++tally.InPeriod;
        }
        if (line <= LinesPerPeriod)
            _log.LogWarning("{Kind}: refused {Who}: {Cause}", NameOf(kind), Cut(who), Cut(cause));
        else if (line == LinesPerPeriod + 1)
            _log.LogWarning("{Kind}: for up to {Seconds} s, further refusals are only counted, in the metric "
                + "security_refusals_total", NameOf(kind), PeriodMs / 1000);
    }

    private static string NameOf(RefusalKind kind) => kind.ToString().ToLowerInvariant();

    private static string Cut(string text) => text.Length <= MaxTextLength ? text : text[..MaxTextLength] + "…";

    private sealed class Tally
    {
        public long All, InPeriod, PeriodEndMs = long.MinValue;
    }
}
