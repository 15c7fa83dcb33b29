namespace Reference.Replication.Replicas;

/// <summary>How a transaction with ISR changes has ended.</summary>
internal enum IsrWriteOutcome
{
    Stored,

    /// <summary>The connection broke, before or after the ensemble has stored it.</summary>
    Unknown,

    /// <summary>A znode has another version, or is gone.</summary>
    Outdated,

    /// <summary>Any other refusal, such as for an ACL, which only an operator can end.</summary>
    Denied,
}

/// <summary>What a broker does before it gives its replicas that outcome.</summary>
internal enum IsrWriteSequel { Nothing, TellController, RepeatEachAlone, ReportAndPause }

/// <summary>The rules for the ISR changes of several partitions that share a transaction.</summary>
internal class IsrWriteRules
{
    [Rule("REPL-ISR-9")]
    public virtual IsrWriteSequel After(IsrWriteOutcome outcome, int changes) => outcome switch
    {
        IsrWriteOutcome.Stored or IsrWriteOutcome.Unknown => IsrWriteSequel.TellController,
        _ when changes > 1 => IsrWriteSequel.RepeatEachAlone,
        IsrWriteOutcome.Denied => IsrWriteSequel.ReportAndPause,
        _ => IsrWriteSequel.Nothing,
    };
}
