namespace Reference.Replication.Admission;

/// <summary>The guarantees of the checks that a broker makes before it obeys a controller request or joins a ZooKeeper
/// ensemble.</summary>
internal static class AdmissionProperties
{
    /// <summary>Compares the controller epoch and the correlation id of two requests that took effect one after the
    /// other.</summary>
    [Rule("CTRL-INV-19")]
    public static readonly Invariant<((int Epoch, int Number) Earlier, (int Epoch, int Number) Later)>
        OrdersTakeEffectInOrder = new("CTRL-INV-19", "no request of a controller takes effect after a later one",
            at => at.Later.Epoch > at.Earlier.Epoch
                || (at.Later.Epoch == at.Earlier.Epoch && at.Later.Number > at.Earlier.Number));

    /// <summary>Compares the id of the topic that a broker writes or serves with the id of the topic that now has that
    /// name. They differ if the topic was deleted and recreated.</summary>
    [Rule("CTRL-INV-20")]
    public static readonly Invariant<(TopicUuid Meant, TopicUuid Present)> NothingReachesASuccessor =
        new("CTRL-INV-20", "a broker neither writes nor serves for a topic that has a successor",
            at => at.Present == TopicUuid.None || at.Present == at.Meant);

    [Rule("CTRL-INV-21")]
    public static readonly Invariant<(bool IsOwn, bool IsAdmitted)> BrokersUseTheirOwnEnsemble =
        new("CTRL-INV-21", "a broker with partitions runs with the ensemble that has created them, and with no other",
            at => at.IsOwn == at.IsAdmitted);
}
