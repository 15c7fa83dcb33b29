using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;
using Reference.Coordination;
using Reference.Ensemble.Peers;
using Reference.Integration.Ensemble;
using Reference.Integration.Faults;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Jute;
using static Reference.Integration.ZooKeeper.Security.Credentials;

namespace Reference.Integration.ZooKeeper.Security;

/// <summary>Sends damaged forms of everything that comes before a login to a server process with little
/// memory.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class FuzzedPortsTests : IDisposable
{
    private const int Seed = 1, Rounds = 4000;

    private readonly Credentials _files = new();
    private readonly Random _dice = new(Seed);

    [Fact(Timeout = 5 * Targets.LimitMs), Trait("Rule", "SEC-ZK-9")]
    public async Task No_damaged_frame_token_or_greeting_ends_the_server_or_gets_in()
    {
        int clientPort = Ports.Free(), peerPort = Ports.Free();
        string[] members = [$"server.1={Host}:{peerPort}:1", $"server.2={Host}:{Ports.Free()}:1"];
        await using var server = ServerProcess.Start(["ensemble", "--id", "1"], _files.Folder,
        [
            .. ServerProcess.EnsembleConfig(_files.Data, clientPort), .. members, .. _files.SecurePort,
            "client.portUnification=true", "maxClientCnxns=0", "syncLimit=100", "maxSessionTimeout=20000",
        ], new()
        {
            ["DOTNET_GCHeapHardLimit"] = "0x8000000",
            ["SERVER_JVMFLAGS"] = $"-D{_files.Users} -Dzookeeper.sessionRequireClientSASLAuth=true",
        });
        await using var second = new ConfiguredServer(ConfiguredServer.WithId(_files.Folder.At("2"), 2), members);
        await FourLetters.WaitUntilServingAsync(clientPort);

        for (var round = 0; round < Rounds; round++)
        {
            if (round % 4 == 0) await SendAsync(peerPort, Damage(Greeting()));
            else await SendAsync(clientPort, Conversation());
        }

        await using var ann = await ConnectAsync($"{Host}:{clientPort}", s => As(s, "ann"));
        await ann.SyncAsync();
        Assert.Equal("zookeeper", Assert.Single(await ann.GetChildrenAsync("/")));
        Assert.All(["no DIGEST-MD5 response", "another connection", "must first log in", "refused a link", "tls: "],
            cause => Assert.Contains(cause, server.Output, StringComparison.Ordinal));
        Assert.DoesNotMatch("fail:|crit:|a bug", server.Output + server.Errors);
    }

    public void Dispose() => _files.Dispose();

    /// <summary>Sends the bytes, and waits until the server has read them all or has closed the connection.</summary>
    private static async Task SendAsync(int port, byte[] bytes)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(Host, port);
        try
        {
            await socket.SendAsync(bytes);
            socket.Shutdown(SocketShutdown.Send);
            await new NetworkStream(socket).CopyToAsync(Stream.Null);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            // A server may reset a connection whose bytes it doesn't want.
        }
    }

    private static byte[] Framed(ReadOnlySpan<byte> content)
    {
        byte[] frame = [0, 0, 0, 0, .. content];
        BinaryPrimitives.WriteInt32BigEndian(frame, content.Length);
        return frame;
    }

    /// <summary>The members differ from the server's, so that an undamaged greeting doesn't replace the real
    /// link.</summary>
    private static byte[] Greeting()
    {
        var bytes = new ArrayBufferWriter<byte>();
        new Hello(new(7), new(1), 0, [new(1), new(7), new(8), new(9)]).Write(bytes);
        return Framed(bytes.WrittenSpan);
    }

    private byte[] Conversation()
    {
        var connect = new ArrayBufferWriter<byte>();
        new JuteWriter(connect).Write(new ConnectRequest { TimeOutMs = 400, Password = Blob.Wrap(new byte[16]) });
        var response = new DigestMd5(SHA256.HashData)
            .Answer(DigestMd5.Challenge("old"), "ann", Password, Blob.Of("mine"u8), "bob")!.Value.Response;
        byte[][] frames =
        [
            _dice.Next(10) == 0 ? [0x16, 3, 1, 0, 40, 1, 0, 0, 36, .. new byte[36]] : Framed(connect.WrittenSpan),
            LoginTests.Digest(-4, "ann:x"),
            _dice.Next(4) == 0 ? LoginTests.Create(1) : LoginTests.Sasl(1, []),
            LoginTests.Sasl(2, Damage(response.Span.ToArray())),
            LoginTests.Create(3),
        ];
        if (_dice.Next(2 * frames.Length) is var which && which < frames.Length) frames[which] = Damage(frames[which]);
        return [.. frames.SelectMany(frame => frame)];
    }

    private byte[] Damage(byte[] bytes)
    {
        for (var left = 1 + _dice.Next(3); left > 0 && bytes.Length > 0; left--)
        {
            var at = _dice.Next(bytes.Length);
            byte[] other = _dice.Next(6) switch
            {
                0 => [],
                1 => [(byte)_dice.Next(256)],
                2 => [0x7f, 0xff, 0xff, 0xff],
                3 => [0xdd, 0x7f, 0xff, 0xff, 0xff],    // a huge array, in MessagePack
                4 => _dice.GetItems("\"\\,= \0"u8, 1 + _dice.Next(3)),
                _ => bytes[_dice.Next(at + 1)..at],
            };
            var replaced = _dice.Next(3) == 0 ? _dice.Next(8) : other.Length;
            bytes = [.. bytes[..at], .. other, .. bytes.Skip(at + replaced)];
        }
        return bytes;
    }
}
