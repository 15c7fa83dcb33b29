using System.Buffers.Binary;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Simulation;

/// <summary>Simulates a ZooKeeper client that creates znodes. The simulation checks each acknowledgement that the
/// client receives.</summary>
internal sealed class SimClient(SimWorld world, SimProcess process, IClock clock, int writes)
{
    private const int MaxFrameBytes = 1 << 20, Pipelined = 3, PauseMs = 5, SessionMs = 4000;

    private int _next;

    /// <summary>Whether the client has finished all its writes. A write also counts as finished if the client's
    /// connection broke.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Sends all writes of this simulated client. If the connection breaks, the client connects to a random
    /// server and continues.</summary>
    public async Task RunAsync()
    {
        while (_next < writes)
        {
            try
            {
                using var connection = await world.Network.Of(process)
                    .ConnectAsync("", SimWorld.ClientPortOf(1 + world.Below(world.Servers)), default);
                await WriteAsync(connection);
            }
            catch (IOException e)
            {
                world.Log($"the client's connection failed: {e.Message}");
                // The writes in flight may have succeeded or not. The client sends the next ones to any server.
            }
            await clock.Delay(PauseMs, default);
        }
        IsDone = true;
    }

    private async Task WriteAsync(IConnection connection)
    {
        using var reader = new FrameReader(connection, MaxFrameBytes);
        IOException? broken = null;
        var frames = new FrameWriter(connection, e => broken = e);
        Send(frames, new ConnectRequest { TimeOutMs = SessionMs, Password = Blob.Of(new byte[16]), ReadOnly = false });
        if (!await reader.ReadAsync() || !reader.TryRead(out _))
        {
            world.Log("a server refuses the client");
            return;
        }
        world.Log("a server accepts the client");
        while (_next < writes)
        {
            var first = _next;
            for (; _next < writes && _next < first + Pipelined; _next++) Send(frames, _next);
            for (var xid = first; xid < _next; xid++)
            {
                if (!await reader.ReadAsync() || !reader.TryRead(out var answer)) return;
                var error = BinaryPrimitives.ReadInt32BigEndian(answer.Span[12..]);
                var zxid = BinaryPrimitives.ReadInt64BigEndian(answer.Span[4..]);
                world.Assert(BinaryPrimitives.ReadInt32BigEndian(answer.Span) == xid, "HOST-ANSWER",
                    "responses arrive in the order of the requests",
                    $"the client got response {BinaryPrimitives.ReadInt32BigEndian(answer.Span)} instead of {xid}");
                if (error == 0) world.OnAcknowledged(PathOf(xid), zxid);
            }
            if (broken is not null) throw broken;
        }
    }

    private string PathOf(int xid) => $"/{process.Id}-{xid}";

    private void Send(FrameWriter frames, int xid)
    {
        frames.Begin();
        new JuteWriter(frames).Write(new RequestHeader { Xid = xid, Type = (int)Opcode.Create });
        new JuteWriter(frames).Write(
            new CreateRecord { Path = PathOf(xid), Data = Blob.Of([(byte)xid]), Acl = AclRecord.Of(AclList.Open) });
        frames.End();
        frames.Flush();
    }

    private static void Send(FrameWriter frames, ConnectRequest request)
    {
        frames.Begin();
        new JuteWriter(frames).Write(request);
        frames.End();
        frames.Flush();
    }
}
