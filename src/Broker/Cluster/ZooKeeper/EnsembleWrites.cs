using Reference.Clients.ZooKeeper;

namespace Reference.Broker.Cluster;

/// <summary>Sends transactions to the ensemble, and refuses those that are too large for it.</summary>
/// <remarks>A server doesn't answer a request beyond its <c>jute.maxbuffer</c>, but closes the connection. The broker
/// would then resign as the controller, and all its other requests would fail too.</remarks>
internal static class EnsembleWrites
{
    /// <summary>The default of <c>jute.maxbuffer</c>. The client notices a lower limit by itself.</summary>
    public const int MaxBytes = 0xfffff;

    private const int BytesAroundOperation = 128;       // header, ACL, version, and room for a chroot

    /// <inheritdoc cref="ZooKeeperClient.MultiAsync"/>
    /// <exception cref="ZooKeeperException">TooLarge if the transaction is too large.</exception>
    [Rule("CTRL-STORE-3")]
    public static Task<ImmutableArray<OperationResult>> MultiWithinLimitAsync(this ZooKeeperClient client,
        params ImmutableArray<Operation> operations)
    {
        var bytes = operations.Sum(o => BytesAroundOperation + o.Path.Length + DataBytesOf(o));
        return bytes <= MaxBytes
            ? client.MultiAsync(operations)
            : Task.FromException<ImmutableArray<OperationResult>>(new ZooKeeperException(
                ZooKeeperError.TooLarge, $"a write of {bytes} bytes to", operations.MaxBy(DataBytesOf)!.Path));
    }

    private static int DataBytesOf(Operation operation) => operation switch
    {
        CreateOperation create => create.Data.Memory.Length,
        SetDataOperation set => set.Data.Memory.Length,
        _ => 0,
    };
}
