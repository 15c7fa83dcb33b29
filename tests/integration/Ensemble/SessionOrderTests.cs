using Reference.Coordination;
using Reference.Integration.ZooKeeper.Server;
using Reference.Testing;
using Reference.Wire.Jute;

namespace Reference.Integration.Ensemble;

/// <summary>Tests a client that reconnects while no quorum acknowledges its write.</summary>
public sealed class SessionOrderTests
{
    [Fact(Timeout = 120_000), Trait("Rule", "COORD-ORDER-3")]
    public async Task A_read_waits_for_a_write_that_the_session_has_sent_on_an_earlier_connection()
    {
        await using var cluster = await TestCluster.StartAsync(new()
        {
            Brokers = 0,
            EnsembleServers = 5,
            EnsembleSettings = { ["syncLimit"] = "1000", ["maxSessionTimeout"] = "120000" },
        });
        var leader = await cluster.EnsembleLeaderAsync();
        var followers = cluster.EnsembleServers.Where(server => server != leader).ToList();

        await ReadAfterReconnecting(leader, leader, "/at-the-leader");
        await ReadAfterReconnecting(followers[0], followers[0], "/at-a-follower");
        await ReadAfterReconnecting(leader, followers[0], "/moved");

        async Task ReadAfterReconnecting(TestServer from, TestServer to, string path)
        {
            using var first = await RawClient.ConnectAsync(from.Address);
            var session = await Greet(first, new() { TimeOutMs = 120_000, Password = Blob.Wrap(new byte[16]) });
            followers[1..].ForEach(follower => follower.Pause());
            await first.SendAsync(1, (int)Opcode.Create,
                new CreateRecord { Path = path, Acl = AclRecord.Of(AclList.Open) });
            await AssertStillWaiting(first);

            using var second = await RawClient.ConnectAsync(to.Address);
            await Greet(second,
                new() { TimeOutMs = 120_000, SessionId = session.SessionId, Password = session.Password });
            await second.SendAsync(2, (int)Opcode.Exists, new ReadRecord { Path = path });
            await AssertStillWaiting(second);
            followers[1..].ForEach(follower => follower.Resume());

            var found = await second.ReceiveHeaderAsync();
            Assert.Equal((2, ErrorCode.Ok), (found.Xid, (ErrorCode)found.Error));
        }
    }

    private static async Task<ConnectResponse> Greet(RawClient client, ConnectRequest request)
    {
        await client.SendAsync(request);
        return new JuteReader((await client.ReceiveAsync())!).Read<ConnectResponse>();
    }

    /// <summary>The response to <c>auth</c> comes first only if the request before it waits.</summary>
    private static async Task AssertStillWaiting(RawClient client)
    {
        await client.SendAsync(SpecialXid.Auth, (int)Opcode.Auth,
            new AuthPacket { Scheme = "ip", Credentials = Blob.Of([]) });
        Assert.Equal(SpecialXid.Auth, (await client.ReceiveHeaderAsync()).Xid);
    }
}
