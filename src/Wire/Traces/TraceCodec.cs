using System.Buffers;
using MessagePack;
using Reference.Coordination;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Groups.Membership;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Wire.Peers;
using ReplicaLeadership = Reference.Replication.Replicas.Leadership;

namespace Reference.Wire.Traces;

/// <summary>Writes and reads the settings, states and inputs of state machines in MessagePack. The build generates most
/// methods of this class.</summary>
/// <remarks>A record is written as its constructor parameters, followed by its other settable properties. If a variable
/// can hold values of several types, the name of the actual type comes first. Each name is written only once, and later
/// values refer to it by a number. Therefore one codec must read a whole file from its beginning. The generator is in
/// <c>eng/Traces</c>.</remarks>
[Encodes(
    typeof(Zab.Input), typeof(Zab.PeerSettings), typeof(Zab.Durable),
    typeof(Coordination.Input), typeof(Settings), typeof(ServiceState),
    typeof(ReplicaInput), typeof(ReplicaIdentity), typeof(ReplicaState),
    typeof(Replication.Controllers.Input), typeof(ControllerSettings),
    typeof(RegistrarSettings), typeof(RegistrarState),
    typeof(GroupInput), typeof(GroupSettings), typeof(GroupEffect),
    typeof(TransactionInput), typeof(TransactionSettings),
    typeof(ConsumerInput), typeof(ConsumerGroupSettings), typeof(ConsumerEffect))]
[AddedInFormat(4, typeof(CommittedOffset), nameof(CommittedOffset.TopicId))]
[AddedInFormat(4, typeof(GroupSettings), nameof(GroupSettings.MaxSize))]
[AddedInFormat(4, typeof(BrokerRegistration), nameof(BrokerRegistration.Rack))]
[AddedInFormat(8, typeof(BrokerRegistration), nameof(BrokerRegistration.IsKafka))]
[AddedInFormat(4, typeof(RegistrarSettings), nameof(RegistrarSettings.Rack))]
[AddedInFormat(4, typeof(ControllerSettings), nameof(ControllerSettings.FoldersIgnoreCase))]
[AddedInFormat(4, typeof(ProduceReceived), nameof(ProduceReceived.FollowsRefusal))]
[AddedInFormat(4, typeof(Settings), nameof(Settings.SuperDigest), nameof(Settings.SkipsAcls))]
[AddedInFormat(5, typeof(Zab.PeerSettings), nameof(Zab.PeerSettings.MaxUnansweredVotes),
    nameof(Zab.PeerSettings.Observers))]
[AddedInFormat(5, typeof(Settings), nameof(Settings.MaxDeletionsPerCheck), nameof(Settings.UnusedContainerMs),
    nameof(Settings.AllowsTtl), nameof(Settings.EnforcesQuotas), nameof(Settings.Config),
    nameof(Settings.ReadOnlyAfterMs))]
[AddedInFormat(5, typeof(CreateRequest), nameof(CreateRequest.TtlMs))]
[AddedInFormat(5, typeof(ConnectRequested), nameof(ConnectRequested.AcceptsReadOnly))]
[AddedInFormat(5, typeof(ProduceReceived), nameof(ProduceReceived.IsInternal), nameof(ProduceReceived.RaisesEpoch))]
[AddedInFormat(5, typeof(ProducerBatch), nameof(ProducerBatch.Kind), nameof(ProducerBatch.CoordinatorEpoch))]
[AddedInFormat(5, typeof(ProducerState), nameof(ProducerState.TransactionStart),
    nameof(ProducerState.CoordinatorEpoch), nameof(ProducerState.MarkerOffset))]
[AddedInFormat(5, typeof(ReplicaLeadership), nameof(ReplicaLeadership.Verifications),
    nameof(ReplicaLeadership.Deletions))]
[AddedInFormat(5, typeof(Follower), nameof(Follower.LogStart))]
[AddedInFormat(5, typeof(FetchReceived), nameof(FetchReceived.LogStart), nameof(FetchReceived.LastEpoch))]
[AddedInFormat(5, typeof(ReplicaState), nameof(ReplicaState.HasLeftoverEpochs))]
[AddedInFormat(5, typeof(TopicAssignment),
    nameof(TopicAssignment.Id), nameof(TopicAssignment.Moves), nameof(TopicAssignment.Leftovers))]
[AddedInFormat(5, typeof(MetadataNode), nameof(MetadataNode.CreatedMs))]
[AddedInFormat(5, typeof(DeleteTopics), nameof(DeleteTopics.Ids))]
[AddedInFormat(5, typeof(SyncRequested), nameof(SyncRequested.ProtocolType), nameof(SyncRequested.Protocol))]
[AddedInFormat(5, typeof(OffsetsRequested), nameof(OffsetsRequested.RequiresStable))]
[AddedInFormat(5, typeof(AuthRequest), nameof(AuthRequest.Outcome))]
[AddedInFormat(5, typeof(ConnectRequested), nameof(ConnectRequested.Certified),
    nameof(ConnectRequested.SessionBits))]
[AddedInFormat(6, typeof(Revalidated), nameof(Revalidated.HasWritesInFlight))]
[AddedInFormat(7, typeof(ControllerSettings), nameof(ControllerSettings.ProbeRoundMs))]
[AddedInFormat(8, typeof(Zab.PeerSettings), "AllowsChanges",
    nameof(Zab.PeerSettings.Addresses), nameof(Zab.PeerSettings.Version))]
[AddedInFormat(8, typeof(Zab.Durable), nameof(Zab.Durable.Founders))]
[AddedInFormat(8, typeof(Zab.History), nameof(Zab.History.Configurations))]
[AddedInFormat(8, typeof(Zab.Notification), nameof(Zab.Notification.Members))]
[AddedInFormat(8, typeof(Settings), nameof(Settings.AllowsReconfig))]
[AddedInFormat(9, typeof(Zab.PeerSettings), "BoundsFailover")]
[AddedInFormat(9, typeof(ControllerSettings), "ReplacesIdleLeaders")]
[AddedInFormat(10, typeof(OffsetsRequested), nameof(OffsetsRequested.Member))]
[AddedInFormat(11, typeof(ConsumerHeartbeatReceived), nameof(ConsumerHeartbeatReceived.RegexError))]
[AddedInFormat(12, typeof(CommittedOffset), nameof(CommittedOffset.ExpiresMs))]
[AddedInFormat(12, typeof(Settings), nameof(Settings.MaxTransactionBytes))]
[AddedInFormat(13, typeof(Zab.Notification), nameof(Zab.Notification.CanVote))]
[AddedInFormat(13, typeof(Zab.Durable), nameof(Zab.Durable.EarlyCrashes))]
[AddedInFormat(13, typeof(Zab.Vote), nameof(Zab.Vote.Failures))]
[AddedInFormat(14, typeof(PartitionAnswer), nameof(PartitionAnswer.Extent), nameof(PartitionAnswer.Folder))]
[AddedInFormat(15, typeof(Zab.Durable), nameof(Zab.Durable.IsRestored))]
[AddedInFormat(16, typeof(BrokerRegistration), nameof(BrokerRegistration.IsRestart),
    nameof(BrokerRegistration.Flushes))]
[AddedInFormat(16, typeof(RegistrarState), nameof(RegistrarState.IsRestart), nameof(RegistrarState.Flushes))]
[AddedInFormat(16, typeof(PartitionState), nameof(PartitionState.Restarted))]
[AddedInFormat(16, typeof(LogExtent), nameof(LogExtent.Committed))]
[AddedInFormat(16, typeof(PartitionOrder), nameof(PartitionOrder.Adding))]
[AddedInFormat(16, typeof(LeaderAndIsrReceived), nameof(LeaderAndIsrReceived.Adding))]
[AddedInFormat(16, typeof(ReplicaState), nameof(ReplicaState.Adding))]
[AddedInFormat(16, typeof(Zab.CEpoch), nameof(Zab.CEpoch.IsRestored))]
[AddedInFormat(17, typeof(FetchAnswered), nameof(FetchAnswered.FirstGap), nameof(FetchAnswered.Horizon))]
[AddedInFormat(17, typeof(ReplicaState), nameof(ReplicaState.CopiedUnder))]
[AddedInFormat(17, typeof(TermBegan), nameof(TermBegan.LastConnection))]
[AddedInFormat(17, typeof(InitRequested), nameof(InitRequested.Connection))]
[AddedInFormat(17, typeof(AddRequested), nameof(AddRequested.Connection))]
[AddedInFormat(17, typeof(EndRequested), nameof(EndRequested.Connection))]
[AddedInFormat(18, typeof(ReplicaLog), nameof(ReplicaLog.UnlistedEpoch))]
[AddedInFormat(18, typeof(LogExtent), nameof(LogExtent.CurrentEpoch))]
[AddedInFormat(19, typeof(ProduceReceived), nameof(ProduceReceived.Fence))]
[AddedInFormat(19, typeof(TransactionMarker), nameof(TransactionMarker.Fence))]
[AddedInFormat(19, typeof(AddRequested), nameof(AddRequested.Unverified))]
[AddedInFormat(19, typeof(VerifyRequested), nameof(VerifyRequested.IsInherited))]
[AddedInFormat(20, typeof(FetchAnswered), nameof(FetchAnswered.Lost))]
[AddedInFormat(20, typeof(SetAside), nameof(SetAside.Below))]
[AddedInFormat(20, typeof(Replication.Transactions.Reply), nameof(Replication.Transactions.Reply.NeedsConfirmation))]
public sealed partial class TraceCodec
{
    private readonly List<string> _names = [];
    private readonly Dictionary<string, int> _numbers = [];

    /// <summary>The format of the file that this codec reads.</summary>
    internal int Format { get; init; } = TraceFormat.Current;

    /// <summary>Writes the name of a value's type, and then the value.</summary>
    public partial void WriteAny(ref MessagePackWriter w, object value);

    /// <summary>Reads a value that <see cref="WriteAny"/> has written.</summary>
    /// <exception cref="InvalidDataException">This build doesn't know the type of the value.</exception>
    public partial object ReadAny(ref MessagePackReader r);

    /// <summary>Serializes a single value. The bytes are used to hash values whose types have no fingerprint
    /// function.</summary>
    internal static ReadOnlySpan<byte> Encode(object value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes);
        new TraceCodec().WriteAny(ref writer, value);
        writer.Flush();
        return bytes.WrittenSpan;
    }

    private static InvalidOperationException Unlisted(object value) =>
        new($"{value.GetType()} can't be written to a trace: add the type to the attribute of {nameof(TraceCodec)}");

    private static InvalidDataException Unknown(string name) => new($"a value has the unknown type '{name}'");

    internal void WriteName(ref MessagePackWriter w, string name)
    {
        var isNew = _numbers.TryAdd(name, _numbers.Count);
        w.Write(_numbers[name]);
        if (isNew) w.Write(name);
    }

    internal string ReadName(ref MessagePackReader r)
    {
        var number = r.ReadInt32();
        if (number == _names.Count) _names.Add(CurrentName(r.ReadString() ?? ""));
        return number >= 0 && number < _names.Count ? _names[number] : throw Unknown($"{number}");
    }

    /// <summary>Translates the name that a type has in traces of format 10.</summary>
    private static string CurrentName(string stored) =>
        stored == "Reference.Replication.Groups.FactsChanged" ? typeof(ClusterMetadataChanged).FullName! : stored;

    private static void Write(ref MessagePackWriter w, ReadOnlyMemory<byte> v) => w.Write(v.Span);

    private static void Read(ref MessagePackReader r, out ReadOnlyMemory<byte> v) => v = Bytes(ref r);

    private void Write(ref MessagePackWriter w, Zab.Payload v)
    {
        w.Write(true);      // every object begins with whether it is there
        w.Write(v);
        WriteMemberConfig(ref w, v.Members);
    }

    private void Read(ref MessagePackReader r, out Zab.Payload v)
    {
        r.ReadBoolean();
        v = r.ReadPayload();
        if (Format < 8) return;
        ReadMemberConfig(ref r, out var members);
        v = new(v.Bytes) { Members = members };
    }

    private static void Write(ref MessagePackWriter w, Blob v) => w.Write(v);

    private static void Read(ref MessagePackReader r, out Blob v) => v = r.ReadBlob();

    private static void Write(ref MessagePackWriter w, ServiceState v) =>
        w.Write(SnapshotCodec.Parts(v).SelectMany(part => part.ToArray()).ToArray());

    private static void Read(ref MessagePackReader r, out ServiceState v) => v = SnapshotCodec.Read(Bytes(ref r));

    private static void Write(ref MessagePackWriter w, BrokerSet v)
    {
        w.WriteArrayHeader(v.Count);
        foreach (var broker in v) w.Write(broker.Value);
    }

    private static void Read(ref MessagePackReader r, out BrokerSet v)
    {
        var brokers = new BrokerId[r.ReadArrayHeader()];
        for (var i = 0; i < brokers.Length; i++) brokers[i] = new(r.ReadInt32());
        v = BrokerSet.Of(brokers);
    }

    private static void Write(ref MessagePackWriter w, LeaderEpochs v)
    {
        w.WriteArrayHeader(v.Entries.Length);
        foreach (var entry in v.Entries)
        {
            w.Write(entry.Epoch.Value);
            w.Write(entry.StartOffset);
        }
    }

    private static void Read(ref MessagePackReader r, out LeaderEpochs v)
    {
        var entries = new EpochStart[r.ReadArrayHeader()];
        for (var i = 0; i < entries.Length; i++) entries[i] = new(new(r.ReadInt32()), r.ReadInt64());
        v = LeaderEpochs.Of(entries);
    }

    private static byte[] Bytes(ref MessagePackReader r) => r.ReadBytes()?.ToArray() ?? [];
}

/// <summary>Lists the types that <see cref="TraceCodec"/> can write and read, together with their subclasses.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class EncodesAttribute(params Type[] types) : Attribute
{
    public IReadOnlyList<Type> Types { get; } = types;
}

/// <summary>Names the properties that a record has gained with a format. They are written last, and keep their initial
/// values when an older trace is read.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
internal sealed class AddedInFormatAttribute(int format, Type type, params string[] properties) : Attribute
{
    public int Format { get; } = format;

    public Type Type { get; } = type;

    public IReadOnlyList<string> Properties { get; } = properties;
}
