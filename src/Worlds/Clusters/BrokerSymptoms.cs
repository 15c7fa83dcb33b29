namespace Reference.Worlds.Clusters;

/// <summary>Lasting faults of a broker that is neither dead nor healthy. Each breaks an assumption of the theorems in
/// docs/check/theorems-availability.md.</summary>
[Flags]
internal enum BrokerSymptoms
{
    None = 0,

    /// <summary>Fetch responses with records are lost, as with a wrong MTU. Empty ones and probes get through.
    /// </summary>
    LosesSentRecords = 1,
    LosesReceivedRecords = 2,

    /// <summary>The controller's requests are lost. Probes get through.</summary>
    LosesSentCommands = 4,
    LosesReceivedCommands = 8,

    /// <summary>Each fetch from or by the broker takes a round of probes, more than the theorems allow.</summary>
    FetchesSlowly = 16,

    /// <summary>Its links to other brokers drop all packets half of the time.</summary>
    LinksFlap = 32,

    /// <summary>It reaches only one of the other two brokers.</summary>
    HasACutLink = 64,

    /// <summary>It is killed again and again, and returns a round of probes later.</summary>
    KeepsCrashing = 128,
}
