namespace Reference.Replication.Controllers;

/// <summary>A timer that a broker sets, either as the controller or for its own registration. Each derived type is one
/// kind of timer.</summary>
public closed partial record Alarm : IFingerprinted;

/// <summary>This timer fires when a client's request to the controller reaches its timeout.</summary>
public sealed partial record CallDue(CallId Call) : Alarm
{
    /// <inheritdoc/>
    public override string ToString() => $"{Call} is due";
}

/// <summary>This timer ends the controller's pause after a failed request to a broker.</summary>
public sealed partial record RetryBroker(BrokerId Broker) : Alarm
{
    /// <inheritdoc/>
    public override string ToString() => $"retry {Broker}";
}

/// <summary>This timer ends the wait for more logs that has begun with a broker's report.</summary>
internal sealed partial record ReportsDue(BrokerId Broker) : Alarm
{
    /// <inheritdoc/>
    public override string ToString() => $"the reports after that of {Broker} are due";
}

/// <summary>When this timer fires, the controller checks whether preferred replicas lead their partitions. This check
/// runs at regular intervals (<c>leader.imbalance.check.interval.seconds</c>).</summary>
public sealed partial record RebalanceLeaders : Alarm
{
    /// <inheritdoc/>
    public override string ToString() => "rebalance leaders";
}

/// <summary>Limits how long a broker waits to register when its id is already registered in ZooKeeper. If the id is
/// still taken when this timer fires, the broker stops with an error.</summary>
public sealed partial record RegistrationDue : Alarm
{
    /// <inheritdoc/>
    public override string ToString() => "registration is due";
}
