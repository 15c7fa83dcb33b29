using System.Buffers;
using MessagePack;
using Reference.Coordination;
using Reference.Ensemble.ClientProtocol;
using Reference.Integration.ZooKeeper.Server;
using Reference.Wire.Jute;
using Reference.Wire.Peers;

namespace Reference.Integration.Ensemble;

public sealed class ForwardedTtlTests
{
    [Fact, Trait("Rule", "COORD-TTL-1")]
    public void A_forwarded_multi_carries_its_TTLs_after_the_bytes_that_an_older_leader_reads()
    {
        MultiRecord multi = new() { Operations = [WithTtl(1), WithTtl(Node.MaxTtlMs)] };
        var frame = RawClient.Request(1, (int)Opcode.Multi, multi);
        var request = (MultiRequest)RequestReading.Read(frame.AsSpan(4), out _);

        var bytes = Encode(request);
        var reader = new MessagePackReader(bytes);
        var forwarded = (MultiRequest)((Forward)ServiceMessageCodec.Read(ref reader)).Request;

        Assert.Equal([1, Node.MaxTtlMs], forwarded.Operations.Cast<CreateRequest>().Select(create => create.TtlMs));
        var plain = Encode(new([.. request.Operations.Cast<CreateRequest>().Select(c => c with { Mode = 0 })]));
        Assert.Equal([5, 5], plain.Zip(bytes).Where(pair => pair.First != pair.Second).Select(pair => pair.Second));
    }

    private static MultiOperationRecord WithTtl(long ttlMs) => new()
    {
        Header = new() { Type = (int)Opcode.CreateTtl },
        CreateTtl = new() { Create = new() { Path = "/t", Flags = (int)CreateMode.PersistentWithTtl }, TtlMs = ttlMs },
    };

    private static byte[] Encode(MultiRequest request)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        ServiceMessageCodec.Write(ref writer, new Forward(new(1), new(1), 1, [], request));
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }
}
