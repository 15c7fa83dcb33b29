using Reference.Replication.Replicas;
using Reference.Replication.Transactions;

namespace Reference.Worlds.Transactions;

internal enum MessageKind
{
    Init,
    FetchOffset,
    Add,

    /// <summary>A record, or an offset if the partition is the group's.</summary>
    Batch,

    End,
    Verify,
    Verified,
    Marker,
    PlainCommit,
}

/// <summary>A message in a <see cref="TransactionWorld"/>.</summary>
/// <param name="Kind">What it asks for.</param>
/// <param name="Client">The instance of a producer that it comes from or is about. For a marker, the number of the
/// transactional id.</param>
/// <param name="Transaction">Which of the client's transactions it was meant for. No server sees this.</param>
/// <param name="Partition">The partition that it goes to or is about.</param>
/// <param name="Producer">The identity that it names.</param>
internal readonly partial record struct Message(
    MessageKind Kind, int Client, int Transaction, int Partition, ProducerIdentity Producer) : IFingerprinted
{
    private const int Bits = 4, Mask = (1 << Bits) - 1;

    public int Sequence { get; init; }

    /// <summary>The input that a record is made from, or the offset to commit.</summary>
    public int Value { get; init; }

    public bool Commit { get; init; }

    public int CoordinatorEpoch { get; init; }

    public bool EndsEarlierEpoch { get; init; }

    public MarkerFence? Fence { get; init; }

    /// <inheritdoc cref="VerifyRequested.IsInherited"/>
    public bool IsInherited { get; init; }

    /// <summary>The error code in the response to a verification.</summary>
    public short Error { get; init; }

    /// <inheritdoc cref="SimulatedClient.Connection"/>
    public int Connection { get; init; }

    /// <summary>Whether the sender no longer waits for a response.</summary>
    public bool IsLate { get; init; }

    /// <summary>The number by which a response finds its way back. It says who has asked what, and not when, so that
    /// equal situations are equal states.</summary>
    public int Token =>
        Pack(Pack(Pack(Pack(Pack(IsLate ? 1 : 0, CoordinatorEpoch), Client), Transaction), Partition), (int)Kind);

    /// <summary>Returns the fields of a message that its token has.</summary>
    public static Message Of(long token) =>
        new((MessageKind)Field(token, 0), Field(token, 3), Field(token, 2), Field(token, 1), ProducerIdentity.None)
        {
            CoordinatorEpoch = Field(token, 4),
            IsLate = Field(token, 5) == 1,
        };

    private static int Pack(int fields, int next) => (fields << Bits) | next;

    private static int Field(long token, int index) => (int)(token >> (index * Bits)) & Mask;
}
