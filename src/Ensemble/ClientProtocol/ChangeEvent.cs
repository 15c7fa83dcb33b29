using Reference.Coordination;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>A watch event in a client's queue, with the zxid of the transaction that caused it. Clients of ZooKeeper
/// 3.9 show this zxid to their watchers.</summary>
internal sealed record ChangeEvent(Notify Notify, long Zxid) : Effect
{
    public override void AddTo(ref Fingerprint fingerprint) => Notify.AddTo(ref fingerprint);
}
