namespace Reference.Replication.Replicas;

/// <summary>The result of a ZooKeeper transaction in which a leader writes ISR changes.</summary>
internal enum IsrWriteOutcome
{
    Stored,

    /// <summary>The connection was lost, so ZooKeeper may or may not have applied the transaction.</summary>
    Unknown,

    /// <summary>A znode has a different version than expected, or no longer exists.</summary>
    Outdated,

    /// <summary>ZooKeeper has refused for a reason that only an operator can fix, such as an ACL.</summary>
    Denied,
}

/// <summary>What a broker does after an ISR write, before it reports the result to its replicas.</summary>
internal enum IsrWriteSequel { Nothing, TellController, RepeatEachAlone, ReportAndPause }

/// <summary>The rules for batching the ISR changes of several partitions into one ZooKeeper transaction.</summary>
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
