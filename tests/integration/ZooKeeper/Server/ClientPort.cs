using Reference.Coordination;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Wire.Jute;

namespace Reference.Integration.ZooKeeper.Server;

/// <summary>Tests how an ensemble server handles valid and invalid messages from clients. Tests with the attribute
/// <c>[Apache]</c> also run with Apache ZooKeeper.</summary>
[Collection(Targets.Collection)]
public sealed class ClientPortTests(Targets targets)
{
    private const int MaxFrameBytes = 0xfffff;

    [TargetTheory, Apache, Own]
    public async Task A_new_session_gets_a_timeout_within_the_configured_limits(string target)
    {
        foreach (var (asked, granted) in ((int, int)[])[(1, 400), (1000, 1000), (1_000_000, 4000)])
        {
            using var raw = await ConnectAsync(target);
            await raw.SendAsync(
                new ConnectRequest { TimeOutMs = asked, Password = Blob.Wrap(new byte[16]), ReadOnly = false });
            var answer = new JuteReader((await raw.ReceiveAsync())!).Read<ConnectResponse>();
            Assert.Equal((granted, 16, false), (answer.TimeOutMs, answer.Password.Length, answer.ReadOnly));
            Assert.NotEqual(0, answer.SessionId);
        }
    }

    [TargetTheory, Apache, Own]
    public async Task Pipelined_requests_get_their_responses_in_order(string target)
    {
        using var raw = await OpenAsync(target);
        var sent = new List<byte>();
        for (var xid = 1; xid <= 300; xid++)
            sent.AddRange(RawClient.Request(xid, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" }));
        sent.AddRange(RawClient.Request(SpecialXid.Ping, (int)Opcode.Ping, default(EmptyRecord)));
        await raw.SendBytesAsync([.. sent]);
        var seen = new List<int>();
        while (seen.Count < 301)
        {
            var header = await raw.ReceiveHeaderAsync();
            Assert.Equal(0, header.Error);
            seen.Add(header.Xid);
        }

        Assert.Equal(Enumerable.Range(1, 300), seen.Where(xid => xid > 0));
        Assert.Contains(SpecialXid.Ping, seen);
    }

    [Theory]
    [InlineData(nameof(OwnEnsemble), 999)]
    public async Task An_unsupported_request_gets_an_error_and_the_session_goes_on(string target, int opcode)
    {
        using var raw = await OpenAsync(target);
        await raw.SendAsync(1, opcode, new PathRecord { Path = "/x" });
        Assert.Equal((1, -6), await raw.ReceiveHeaderAsync() is var refused ? (refused.Xid, refused.Error) : default);
        await raw.SendAsync(2, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" });
        Assert.Equal((2, 0), await raw.ReceiveHeaderAsync() is var served ? (served.Xid, served.Error) : default);
    }

    [Theory]
    [InlineData("ffffffff")]                            // a negative length
    [InlineData("7fffffff")]                            // a much too large length
    [InlineData("00100000")]                            // one byte above jute.maxbuffer
    [InlineData("000000020000")]                        // a frame that is too short for a connect request
    [InlineData("474554202f20485454502f312e310d0a")]    // another protocol
    public async Task An_invalid_connect_request_closes_only_its_own_connection(string hex)
    {
        using var other = await OpenAsync(nameof(OwnEnsemble));
        using var raw = await ConnectAsync(nameof(OwnEnsemble));
        await raw.SendBytesAsync(Convert.FromHexString(hex));
        Assert.Null(await raw.ReceiveAsync());
        await other.SendAsync(1, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" });
        Assert.Equal(1, (await other.ReceiveHeaderAsync()).Xid);
    }

    [Theory]
    [InlineData("ffffffff")]
    [InlineData("00100000")]
    [InlineData("0000000400000001")]                        // an incomplete header
    [InlineData("00000008fffffffc00000064")]                // auth, without a body
    public async Task An_invalid_frame_closes_only_its_own_connection(string hex)
    {
        using var other = await OpenAsync(nameof(OwnEnsemble));
        using var raw = await OpenAsync(nameof(OwnEnsemble));
        await raw.SendBytesAsync(Convert.FromHexString(hex));
        Assert.Null(await raw.ReceiveAsync());
        await other.SendAsync(1, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" });
        Assert.Equal(1, (await other.ReceiveHeaderAsync()).Xid);
    }

    [Theory, Trait("Rule", "COORD-WIRE-1")]
    [InlineData("0000000c000000010000000300000009")]        // exists, with an incomplete path
    [InlineData("0000000c00000001000000037fffffff")]        // exists, with a path that is longer than the frame
    [InlineData("0000000c0000000100000001fffffffe")]        // create, with the impossible length -2
    [InlineData("0000000c0000000100000006ffffffff")]        // getACL, with a null path
    public async Task An_unreadable_body_gets_MarshallingError_and_the_session_goes_on(string hex)
    {
        using var raw = await OpenAsync(nameof(OwnEnsemble));
        await raw.SendBytesAsync(Convert.FromHexString(hex));
        Assert.Equal((int)ErrorCode.MarshallingError, (await raw.ReceiveHeaderAsync()).Error);
        await raw.SendAsync(2, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" });
        Assert.Equal(0, (await raw.ReceiveHeaderAsync()).Error);
    }

    [TargetTheory, Apache, Own, Trait("Rule", "COORD-WIRE-2")]
    public async Task A_multi_may_have_a_negative_xid_and_a_ping_any(string target)
    {
        using var raw = await OpenAsync(target);
        var check = new MultiOperationRecord { Versioned = new() { Path = "/", Number = -1 } };
        check.Header.Type = (int)Opcode.Check;
        foreach (var xid in (int[])[int.MinValue, SpecialXid.Ping])
        {
            await raw.SendAsync(xid, (int)Opcode.Multi, new MultiRecord { Operations = [check] });
            var reader = new JuteReader((await raw.ReceiveAsync())!);
            Assert.Equal(xid, reader.Read<ReplyHeader>().Xid);
            Assert.Equal((int)Opcode.Check, reader.Read<MultiHeader>().Type);
        }
        await raw.SendAsync(7, (int)Opcode.Ping, default(EmptyRecord));
        Assert.Equal(SpecialXid.Ping, (await raw.ReceiveHeaderAsync()).Xid);
    }

    [TargetTheory, Apache, Own, Trait("Rule", "COORD-PREP-3")]
    public async Task A_createTTL_with_unknown_flags_fails_as_one_operation_of_its_multi(string target)
    {
        using var raw = await OpenAsync(target);
        var create = new MultiOperationRecord { CreateTtl = new() { Create = new() { Path = "/t", Flags = 7 } } };
        create.Header.Type = (int)Opcode.CreateTtl;
        await raw.SendAsync(1, (int)Opcode.Multi, new MultiRecord { Operations = [create] });
        var reader = new JuteReader((await raw.ReceiveAsync())!);
        Assert.Equal(0, reader.Read<ReplyHeader>().Error);
        Assert.Equal((int)ErrorCode.BadArguments, reader.Read<MultiHeader>().Error);
    }

    [Fact, Trait("Rule", "COORD-PREP-8")]
    public async Task A_deleteContainer_may_give_the_length_of_its_path()
    {
        using var raw = await OpenAsync(nameof(OwnEnsemble));
        await raw.SendAsync(1, (int)Opcode.DeleteContainer, new PathRecord { Path = "/x" });
        await raw.SendBytesAsync(Convert.FromHexString("0000000a00000002000000142f78"));
        for (var i = 0; i < 2; i++) Assert.Equal((int)ErrorCode.NoNode, (await raw.ReceiveHeaderAsync()).Error);
    }

    [Fact]
    public async Task Random_frames_do_not_disturb_other_clients()
    {
        using var other = await OpenAsync(nameof(OwnEnsemble));
        var random = new Random(1);
        for (var i = 0; i < 50; i++)
        {
            using var raw = await OpenAsync(nameof(OwnEnsemble));
            var frame =
                RawClient.Request(1, random.Next(-12, 110), new PathRecord { Path = new string('x', random.Next(60)) });
            for (var flips = random.Next(20); flips >= 0; flips--)
                frame[random.Next(8, frame.Length)] = (byte)random.Next(256);
            // One write, because the server may close the connection as soon as it has read the first frame.
            await raw.SendBytesAsync(
                [.. frame, .. RawClient.Request(2, (int)Opcode.CloseSession, default(EmptyRecord))]);
            while (await raw.ReceiveAsync() is not null)
            {
                // The server may respond or close the connection.
            }
        }

        await other.SendAsync(1, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" });
        Assert.Equal(1, (await other.ReceiveHeaderAsync()).Xid);
    }

    [Fact]
    public async Task A_frame_of_the_maximum_length_is_accepted()
    {
        using var raw = await OpenAsync(nameof(OwnEnsemble));
        // The data fills the frame, except for the header, the path, two length fields and the version.
        var data = new byte[MaxFrameBytes - 8 - 4 - 8 - 4 - 4];
        await raw.SendAsync(1, (int)Opcode.SetData,
            new SetDataRecord { Path = "/nowhere", Data = Blob.Wrap(data), Version = -1 });
        Assert.Equal((1, -101), await raw.ReceiveHeaderAsync() is var header ? (header.Xid, header.Error) : default);
    }

    [Fact]
    public async Task A_client_that_never_reads_its_responses_does_not_disturb_other_clients()
    {
        using var raw = await OpenAsync(nameof(OwnEnsemble));
        await raw.SendAsync(1, (int)Opcode.Create,
            new CreateRecord { Path = "/big", Data = Blob.Wrap(new byte[500_000]), Acl = AclRecord.Of(AclList.Open) });
        Assert.Equal(0, (await raw.ReceiveHeaderAsync()).Error);
        for (var xid = 2; xid < 500; xid++)
            await raw.SendAsync(xid, (int)Opcode.GetData, new ReadRecord { Path = "/big" });
        using var other = await OpenAsync(nameof(OwnEnsemble));
        await other.SendAsync(1, (int)Opcode.Exists, new ReadRecord { Path = "/zookeeper" });
        Assert.Equal(1, (await other.ReceiveHeaderAsync()).Xid);
        for (var xid = 2; xid < 500; xid++) Assert.Equal(xid, (await raw.ReceiveHeaderAsync()).Xid);
    }

    [TargetTheory, Apache, Own]
    public async Task Four_letter_words_get_responses_in_the_format_of_ZooKeeper(string target)
    {
        using var open = await OpenAsync(target);
        await open.SendAsync(1, (int)Opcode.GetData, new ReadRecord { Path = "/zookeeper", Watch = true });
        await open.ReceiveHeaderAsync();
        Assert.Equal("imok", await AskAsync(target, "ruok"));
        Assert.Equal("rw", await AskAsync(target, "isro"));
        Assert.Matches(
            @"^Zookeeper version: 3\.8\..*\nLatency min/avg/max: \d+/\d+\.\d+/\d+\nReceived: \d+\nSent: \d+\n"
                + @"Connections: \d+\nOutstanding: \d+\nZxid: 0x[0-9a-f]+\nMode: (leader|follower|standalone)\n"
                + @"Node count: \d+\n",
            await AskAsync(target, "srvr"));
        Assert.Matches(
            @"\nClients:\n( /127\.0\.0\.1:\d+\[[01]\]\(queued=\d+,recved=\d+,sent=\d+\)\n)+\nLatency min/avg/max",
            await AskAsync(target, "stat"));
        Assert.Matches(@"^zk_version\t.*\nzk_server_state\t\w+\n(zk_.+\t.+\n)+$", await AskAsync(target, "mntr"));
        Assert.Matches(@"^clientPort=\d+\nsecureClientPort=-1\ndataDir=.*version-2\n(\w+=.*\n)+",
            await AskAsync(target, "conf"));
        Assert.Matches(
            @" /127\.0\.0\.1:\d+\[1\]\(queued=0,recved=\d+,sent=\d+,sid=0x[0-9a-f]+,lop=GETD,est=\d+,to=4000,"
                + @"lcxid=0x1,lzxid=0x[0-9a-f]+,",
            await AskAsync(target, "cons"));
        Assert.StartsWith("SessionTracker dump:\n", await AskAsync(target, "dump"), StringComparison.Ordinal);
        Assert.Matches(@"\d+ connections watching \d+ paths\nTotal watches:\d+\n", await AskAsync(target, "wchs"));
        Assert.Matches(@"^0x[0-9a-f]+\n\t/zookeeper\n", await AskAsync(target, "wchc"));
        Assert.Matches(@"^/zookeeper\n\t0x[0-9a-f]+\n", await AskAsync(target, "wchp"));
        Assert.Matches(@"^datadir_size: \d+\nlogdir_size: \d+\n$", await AskAsync(target, "dirs"));
        Assert.StartsWith("Environment:\nzookeeper.version=3.8.", await AskAsync(target, "envi"),
            StringComparison.Ordinal);
        Assert.Equal("Connection stats reset.\n", await AskAsync(target, "crst"));
        Assert.Equal("Server stats reset.\n", await AskAsync(target, "srst"));
    }

    private async Task<RawClient> ConnectAsync(string target) =>
        await RawClient.ConnectAsync((await targets.GetAsync(target)).Connect);

    private async Task<RawClient> OpenAsync(string target) =>
        await RawClient.OpenSessionAsync((await targets.GetAsync(target)).Connect);

    private async Task<string> AskAsync(string target, string word) =>
        await FourLetters.AskAsync(RawClient.PortOf((await targets.GetAsync(target)).Connect), word);
}
