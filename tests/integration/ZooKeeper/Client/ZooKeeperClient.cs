using Reference.Clients.ZooKeeper;
using Reference.Coordination;
using Reference.Integration.ZooKeeper.Servers;
using static Reference.Integration.ZooKeeper.Client.ClientSession;

namespace Reference.Integration.ZooKeeper.Client;

/// <summary>Tests this repository's ZooKeeper client with real servers.</summary>
[Collection(Targets.Collection)]
public sealed class ZooKeeperClientTests(Targets targets)
{
    [TargetTheory, Apache, Own]
    public async Task A_client_can_create_read_change_and_delete_a_znode(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        Assert.Equal("/a", await client.CreateAsync("/a", Bytes("one")));
        var read = await client.GetDataAsync("/a");
        Assert.Equal(Bytes("one"), read.Data);
        Assert.Equal((0, 3, 0, 0L),
            (read.Stat.Version, read.Stat.DataLength, read.Stat.NumChildren, read.Stat.EphemeralOwner));
        Assert.Equal(read.Stat.Czxid, read.Stat.Mzxid);
        Assert.Equal(read.Stat.Czxid, read.Stat.Pzxid);

        var changed = await client.SetDataAsync("/a", Bytes("three"), 0);
        Assert.Equal((1, 5), (changed.Version, changed.DataLength));
        Assert.Equal(changed, await client.ExistsAsync("/a"));
        Assert.Null(await client.ExistsAsync("/b"));
        await client.DeleteAsync("/a", 1);
        Assert.Null(await client.ExistsAsync("/a"));
    }

    [TargetTheory, Apache, Own]
    public async Task Missing_data_differs_from_empty_data(string target)
    {
        await using var session = await NewRootAsync(target);
        await session.Client.CreateAsync("/none", Blob.None);
        await session.Client.CreateAsync("/empty", Bytes(""));
        Assert.True((await session.Client.GetDataAsync("/none")).Data.IsNone);
        var empty = (await session.Client.GetDataAsync("/empty")).Data;
        Assert.Equal((false, 0), (empty.IsNone, empty.Length));
    }

    [TargetTheory, Apache, Own]
    public async Task An_error_names_its_code_and_the_path_that_the_caller_used(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/a", Bytes("x"));
        await client.CreateAsync("/a/b", Bytes("y"));
        await client.CreateAsync("/e", Bytes("z"), CreateMode.Ephemeral);
        await FailsAsync(ZooKeeperError.NodeExists, "/a", client.CreateAsync("/a", Bytes("x")));
        await FailsAsync(ZooKeeperError.NoNode, "/no/child", client.CreateAsync("/no/child", Bytes("x")));
        await FailsAsync(ZooKeeperError.NoChildrenForEphemerals, "/e/child",
            client.CreateAsync("/e/child", Bytes("x")));
        await FailsAsync(ZooKeeperError.NotEmpty, "/a", client.DeleteAsync("/a"));
        await FailsAsync(ZooKeeperError.BadVersion, "/a/b", client.DeleteAsync("/a/b", 7));
        await FailsAsync(ZooKeeperError.BadVersion, "/a", client.SetDataAsync("/a", Bytes("x"), 3));
        await FailsAsync(ZooKeeperError.NoNode, "/no", client.SetDataAsync("/no", Bytes("x")));
        await FailsAsync(ZooKeeperError.NoNode, "/no", client.GetDataAsync("/no"));
        await FailsAsync(ZooKeeperError.NoNode, "/no", client.GetChildrenAsync("/no"));
        await FailsAsync(ZooKeeperError.NoNode, "/no", client.GetAclAsync("/no"));
        await FailsAsync(ZooKeeperError.NoNode, "/no", client.DeleteAsync("/no"));
        await FailsAsync(ZooKeeperError.BadArguments, "/a/.", client.CreateAsync("/a/.", Bytes("x")));
        await FailsAsync(ZooKeeperError.BadArguments, "/a/", client.CreateAsync("/a/", Bytes("x")));
        await FailsAsync(ZooKeeperError.InvalidAcl, "/i", client.CreateAsync("/i", Bytes("x"), acl: AclList.Empty));
        await FailsAsync(ZooKeeperError.InvalidAcl, "/i",
            client.CreateAsync("/i", Bytes("x"), acl: new AclList([new(Permissions.All, "digest", "no-colon")])));
        await FailsAsync(ZooKeeperError.NoWatcher, "/a", client.RemoveWatchesAsync("/a"));
    }

    [TargetTheory, Apache, Own]
    public async Task A_list_of_children_includes_the_Stat_of_their_parent(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/a", Bytes(""));
        foreach (var name in (string[])["x", "y", "größe"]) await client.CreateAsync("/a/" + name, Bytes(name));
        await client.DeleteAsync("/a/y");
        Assert.Equal(["größe", "x"], (await client.GetChildrenAsync("/a")).Order(StringComparer.Ordinal));
        var listed = await client.GetChildrenWithStatAsync("/a");
        Assert.Equal(["größe", "x"], listed.Names.Order(StringComparer.Ordinal));
        Assert.Equal((2, 4), (listed.Stat.NumChildren, listed.Stat.Cversion));
        Assert.True(listed.Stat.Pzxid > listed.Stat.Czxid);
    }

    [TargetTheory, Apache, Own]
    public async Task Sequential_names_count_up_and_never_repeat(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/q", Bytes(""));
        Assert.Equal("/q/n-0000000000", await client.CreateAsync("/q/n-", Bytes(""), CreateMode.PersistentSequential));
        Assert.Equal("/q/n-0000000001", await client.CreateAsync("/q/n-", Bytes(""), CreateMode.EphemeralSequential));
        await client.DeleteAsync("/q/n-0000000001");
        await client.CreateAsync("/q/other", Bytes(""));
        var last = await client.CreateWithStatAsync("/q/n-", Bytes("abc"), CreateMode.PersistentSequential);
        Assert.Equal(("/q/n-0000000003", 3), (last.Path, last.Stat.DataLength));
        Assert.Equal("/q/0000000004", await client.CreateAsync("/q/", Bytes(""), CreateMode.PersistentSequential));
    }

    [TargetTheory, Apache, Own]
    public async Task A_container_looks_like_any_other_znode(string target)
    {
        await using var session = await NewRootAsync(target);
        Assert.Equal("/c", await session.Client.CreateAsync("/c", Bytes("x"), CreateMode.Container));
        Assert.Equal(0, (await session.Client.ExistsAsync("/c"))!.Value.EphemeralOwner);
        Assert.Equal("/d", (await session.Client.CreateWithStatAsync("/d", Bytes("x"), CreateMode.Container)).Path);
    }

    [TargetTheory, Apache, Own]
    public async Task A_successful_multi_applies_all_its_operations_in_one_transaction(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/a", Bytes("x"));
        await client.CreateAsync("/gone", Bytes("x"));
        var results = await client.MultiAsync(
            new CheckOperation("/a", 0),
            new CreateOperation("/b", Bytes("y")),
            new CreateOperation("/b/s-", Bytes("y"), CreateMode.PersistentSequential),
            new SetDataOperation("/a", Bytes("xx"), 0),
            new DeleteOperation("/gone"),
            new CreateOperation("/c", Bytes(""), CreateMode.Container));
        Assert.Equal([null, "/b", "/b/s-0000000000", null, null, "/c"], results.Select(r => r.Path));
        Assert.Equal(1, results[3].Stat!.Value.Version);
        Assert.Null(await client.ExistsAsync("/gone"));
        var made = await client.ExistsAsync("/b");
        // Both changes are in one transaction.
        Assert.Equal(made!.Value.Czxid, (await client.ExistsAsync("/a"))!.Value.Mzxid);
        Assert.Empty(await client.MultiAsync());
    }

    [TargetTheory, Apache, Own]
    public async Task A_failed_multi_changes_nothing_and_names_the_refused_operation(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/a", Bytes("x"));
        var failed = await Assert.ThrowsAsync<ZooKeeperMultiException>(() => client.MultiAsync(
            new CreateOperation("/b", Bytes("y")), new CheckOperation("/a", 4), new DeleteOperation("/a")));
        Assert.Equal((ZooKeeperError.BadVersion, 1, "/a"), (failed.Error, failed.FailedIndex, failed.Path));
        Assert.Equal("Ok, BadVersion, RuntimeInconsistency", string.Join(", ", failed.Errors));
        Assert.Null(await client.ExistsAsync("/b"));
        Assert.NotNull(await client.ExistsAsync("/a"));
    }

    [TargetTheory, Apache, Own]
    public async Task Pipelined_requests_take_effect_in_order(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/n", Bytes(""));
        var writes = Enumerable.Range(0, 500).Select(i => client.SetDataAsync("/n", Bytes($"{i}"))).ToArray();
        var read = client.GetDataAsync("/n");
        Assert.Equal(Bytes("499"), (await read).Data);
        var stats = await Task.WhenAll(writes);
        Assert.Equal(Enumerable.Range(1, 500), stats.Select(s => s.Version));
    }

    [TargetTheory, Apache, Own]
    public async Task A_one_shot_watch_reports_only_the_next_change(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        Assert.Null(await client.ExistsAsync("/a", session.Watch));
        await client.CreateAsync("/a", Bytes("1"));
        await session.ExpectAsync(WatchedEventType.Created, "/a");

        await client.GetDataAsync("/a", session.Watch);
        await client.ExistsAsync("/a", session.Watch);
        await client.SetDataAsync("/a", Bytes("2"));
        await session.ExpectAsync(WatchedEventType.DataChanged, "/a");
        await client.SetDataAsync("/a", Bytes("3"));

        await client.GetChildrenAsync("/a", session.Watch);
        await client.CreateAsync("/a/b", Bytes(""));
        await session.ExpectAsync(WatchedEventType.ChildrenChanged, "/a");
        await client.DeleteAsync("/a/b");

        await client.GetChildrenAsync("/a", session.Watch);
        await client.GetDataAsync("/a", session.Watch);
        await client.DeleteAsync("/a");
        await session.ExpectAsync(WatchedEventType.Deleted, "/a");
        await client.SyncAsync();
        Assert.True(session.HasNoEvents);
    }

    [TargetTheory, Apache, Own]
    public async Task A_watch_event_arrives_before_any_response_that_shows_the_change(string target)
    {
        await using var writer = await NewRootAsync(target);
        await using var reader = await ConnectAsync(writer, target);
        await writer.Client.CreateAsync("/a", Bytes("0"));
        await reader.Client.SyncAsync();
        for (var i = 1; i <= 50; i++)
        {
            await reader.Client.GetDataAsync("/a", reader.Watch);
            var written = writer.Client.SetDataAsync("/a", Bytes($"{i}"));
            while ((await reader.Client.GetDataAsync("/a")).Stat.Version < i) await reader.Client.SyncAsync();
            Assert.False(reader.HasNoEvents);
            await reader.ExpectAsync(WatchedEventType.DataChanged, "/a");
            await written;
        }
    }

    [TargetTheory, Apache, Own]
    public async Task Persistent_watches_stay_until_they_are_removed(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.AddWatchAsync("/a", WatchMode.Persistent, session.Watch);
        await client.CreateAsync("/a", Bytes(""));
        await session.ExpectAsync(WatchedEventType.Created, "/a");
        await client.CreateAsync("/a/b", Bytes(""));
        await session.ExpectAsync(WatchedEventType.ChildrenChanged, "/a");
        await client.SetDataAsync("/a/b", Bytes("x"));
        await client.SetDataAsync("/a", Bytes("x"));
        await session.ExpectAsync(WatchedEventType.DataChanged, "/a");
        await client.RemoveWatchesAsync("/a");
        await client.SetDataAsync("/a", Bytes("y"));
        await client.SyncAsync();
        Assert.True(session.HasNoEvents);
    }

    [TargetTheory, Apache, Own]
    public async Task A_recursive_watch_reports_changes_at_any_depth(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/a", Bytes(""));
        await client.AddWatchAsync("/a", WatchMode.PersistentRecursive, session.Watch);
        await client.CreateAsync("/a/b", Bytes(""));
        await client.CreateAsync("/a/b/c", Bytes(""));
        await client.SetDataAsync("/a/b/c", Bytes("x"));
        await client.DeleteAsync("/a/b/c");
        await client.CreateAsync("/other", Bytes(""));
        await session.ExpectAsync(WatchedEventType.Created, "/a/b");
        await session.ExpectAsync(WatchedEventType.Created, "/a/b/c");
        await session.ExpectAsync(WatchedEventType.DataChanged, "/a/b/c");
        await session.ExpectAsync(WatchedEventType.Deleted, "/a/b/c");
        await client.SyncAsync();
        Assert.True(session.HasNoEvents);
    }

    [TargetTheory, Apache, Own]
    public async Task Ephemeral_znodes_exist_as_long_as_their_session(string target)
    {
        await using var other = await NewRootAsync(target);
        var owner = await ConnectAsync(other, target);
        await owner.Client.CreateAsync("/e", Bytes("x"), CreateMode.Ephemeral);
        await other.Client.SyncAsync();
        Assert.Equal(owner.Client.SessionId, (await other.Client.ExistsAsync("/e", other.Watch))!.Value.EphemeralOwner);
        await owner.DisposeAsync();
        await other.ExpectAsync(WatchedEventType.Deleted, "/e");
        Assert.Equal(ClientState.Closed, owner.Client.State);
    }

    [TargetTheory, Apache, Own]
    public async Task Ephemeral_znodes_and_watches_survive_a_broken_connection(string target)
    {
        await using var other = await NewRootAsync(target);
        await using var session = await ConnectAsync(other, target);
        var client = session.Client;
        var id = client.SessionId;
        await client.CreateAsync("/e", Bytes("x"), CreateMode.Ephemeral);
        await client.CreateAsync("/data", Bytes("x"));
        await client.CreateAsync("/kept", Bytes("x"));
        await client.CreateAsync("/gone", Bytes("x"));
        await client.CreateAsync("/parent", Bytes("x"));
        await client.GetDataAsync("/data", session.Watch);
        await client.GetDataAsync("/kept", session.Watch);
        await client.GetDataAsync("/gone", session.Watch);
        await client.ExistsAsync("/new", session.Watch);
        await client.GetChildrenAsync("/parent", session.Watch);
        await client.AddWatchAsync("/parent", WatchMode.PersistentRecursive, session.Watch);

        session.Network.Cut();
        await session.ExpectAsync(ClientState.Disconnected);
        await other.Client.SetDataAsync("/data", Bytes("y"));
        await other.Client.DeleteAsync("/gone");
        await other.Client.CreateAsync("/new", Bytes("y"));
        await other.Client.CreateAsync("/parent/child", Bytes("y"));
        var waits = client.GetDataAsync("/data");
        session.Network.Heal();
        await session.ExpectAsync(ClientState.Connected);

        object[] missed =
        [
            await session.NextAsync(),
            await session.NextAsync(),
            await session.NextAsync(),
            await session.NextAsync(),
        ];
        Assert.Equal(
            ["ChildrenChanged /parent", "Created /new", "DataChanged /data", "Deleted /gone"],
            missed.Select(m => m.ToString()).Order(StringComparer.Ordinal));
        Assert.Equal(Bytes("y"), (await waits).Data);
        Assert.Equal(id, client.SessionId);
        Assert.Equal(id, (await client.ExistsAsync("/e"))!.Value.EphemeralOwner);
        await other.Client.SetDataAsync("/kept", Bytes("z"));
        await session.ExpectAsync(WatchedEventType.DataChanged, "/kept");
        await other.Client.SetDataAsync("/parent/child", Bytes("z"));
        await session.ExpectAsync(WatchedEventType.DataChanged, "/parent/child");
    }

    [TargetTheory, Apache, Own]
    public async Task Requests_in_flight_may_or_may_not_take_effect_when_the_connection_breaks(string target)
    {
        await using var session = await NewRootAsync(target);
        var client = session.Client;
        await client.CreateAsync("/n", Bytes(""));
        var writes = Enumerable.Range(0, 2000).Select(i => client.SetDataAsync("/n", Bytes($"{i}"))).ToArray();
        await writes[0];
        session.Network.Cut();
        await session.ExpectAsync(ClientState.Disconnected);
        session.Network.Heal();
        await session.ExpectAsync(ClientState.Connected);
        var done = 0;
        foreach (var write in writes)
        {
            try
            {
                await write;
                done++;
            }
            catch (ZooKeeperException e)
            {
                Assert.True(e.IsOutcomeUnknown);
            }
        }

        Assert.InRange((await client.ExistsAsync("/n"))!.Value.Version, done, 2000);
    }

    [TargetTheory, Apache, Own, Trait("Tier", "Full")]
    public async Task A_silent_session_expires_and_its_ephemeral_znodes_are_deleted(string target)
    {
        await using var other = await NewRootAsync(target);
        await using var session = await ConnectAsync(other, target, s => s with { SessionTimeoutMs = 800 });
        Assert.Equal(800, session.Client.TimeoutMs);
        await session.Client.CreateAsync("/e", Bytes("x"), CreateMode.Ephemeral);
        await other.Client.SyncAsync();
        Assert.NotNull(await other.Client.ExistsAsync("/e", other.Watch));
        session.Network.Cut();
        await session.ExpectAsync(ClientState.Disconnected);
        await other.ExpectAsync(WatchedEventType.Deleted, "/e");
        session.Network.Heal();
        await session.ExpectAsync(ClientState.Expired);
        await FailsAsync(ZooKeeperError.SessionExpired, "/e", session.Client.GetDataAsync("/e"));
    }

    [TargetTheory, Apache, Own, Trait("Tier", "Full")]
    public async Task Pings_keep_an_idle_session_alive(string target)
    {
        await using var other = await NewRootAsync(target);
        await using var idle = await ConnectAsync(other, target, s => s with { SessionTimeoutMs = 4000 });
        await idle.Client.CreateAsync("/e", Bytes("x"), CreateMode.Ephemeral);
        await Task.Delay(8000);     // This is twice the session timeout.
        Assert.Equal(ClientState.Connected, idle.Client.State);
        Assert.True(idle.HasNoEvents);
        Assert.NotNull(await other.Client.ExistsAsync("/e"));
    }

    [TargetTheory, Apache, Own]
    public async Task A_client_with_the_password_can_continue_the_session_of_another_client(string target)
    {
        await using var root = await NewRootAsync(target);
        var first = await ConnectAsync(root, target);
        await first.Client.CreateAsync("/e", Bytes("x"), CreateMode.Ephemeral);
        var (id, password) = (first.Client.SessionId, first.Client.Password.Span.ToArray());
        first.Client.Abandon();

        await using var thief = StartConnecting(new ZooKeeperClientSettings
        {
            Connect = (await targets.GetAsync(target)).Connect,
            Session = (id, new byte[16]),
        });
        await thief.ExpectAsync(ClientState.Expired);

        await using var second = await ConnectAsync(root, target, s => s with { Session = (id, password) });
        Assert.Equal(id, second.Client.SessionId);
        Assert.Equal(id, (await second.Client.ExistsAsync("/e"))!.Value.EphemeralOwner);
    }

    [TargetTheory, Apache, Own]
    public async Task A_client_loses_its_connection_when_another_client_takes_over_its_session(string target)
    {
        await using var root = await NewRootAsync(target);
        // On another server, the first connection would stay open until it writes (COORD-MOVE-3).
        var server = (await targets.GetAsync(target)).Connect.Split(',')[0];
        var first = await ConnectAsync(root, target, s => s with { Connect = server });
        var (id, password) = (first.Client.SessionId, first.Client.Password.Span.ToArray());
        first.Network.RefuseNewConnections();
        var second = await ConnectAsync(root, target, s => s with { Connect = server, Session = (id, password) });
        await first.ExpectAsync(ClientState.Disconnected);
        first.Client.Abandon();
        second.Client.Abandon();
    }

    [TargetTheory, Apache, Own]
    public async Task Only_clients_with_the_right_password_can_use_a_protected_znode(string target)
    {
        await using var root = await NewRootAsync(target);
        await using var owner =
            await ConnectAsync(root, target, s => s with { Auth = [("digest", "ann:secret"u8.ToArray())] });
        await owner.Client.CreateAsync("/mine", Bytes("x"), acl: new AclList([new(Permissions.All, "auth", "")]));
        var acl = await owner.Client.GetAclAsync("/mine");
        Assert.Equal("digest:ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=:31", acl.Acl.ToString());

        await using var other = await ConnectAsync(root, target);
        await other.Client.SyncAsync();
        await FailsAsync(ZooKeeperError.NoAuth, "/mine", other.Client.GetDataAsync("/mine"));
        await FailsAsync(ZooKeeperError.NoAuth, "/mine", other.Client.SetDataAsync("/mine", Bytes("y")));
        await FailsAsync(ZooKeeperError.NoAuth, "/mine/child", other.Client.CreateAsync("/mine/child", Bytes("y")));
        await FailsAsync(ZooKeeperError.InvalidAcl, "/none",
            other.Client.CreateAsync("/none", Bytes("y"), acl: new AclList([new(Permissions.All, "auth", "")])));
        await other.Client.AddAuthAsync("digest", "ann:secret"u8.ToArray());
        Assert.Equal(Bytes("x"), (await other.Client.GetDataAsync("/mine")).Data);

        other.Network.Cut();
        await other.ExpectAsync(ClientState.Disconnected);
        other.Network.Heal();
        await other.ExpectAsync(ClientState.Connected);
        // The client has sent its credentials again.
        Assert.Equal(1, (await other.Client.SetDataAsync("/mine", Bytes("y"))).Version);
        Assert.Equal(1, (await owner.Client.SetAclAsync("/mine", AclList.ReadOnly, 0)).Aversion);
        await FailsAsync(ZooKeeperError.NoAuth, "/mine", owner.Client.SetDataAsync("/mine", Bytes("z")));
    }

    [TargetTheory, Apache, Own]
    public async Task A_client_stops_if_the_server_does_not_know_its_authentication_scheme(string target)
    {
        await using var session = await NewRootAsync(target);
        await FailsAsync(ZooKeeperError.AuthFailed, null,
            session.Client.AddAuthAsync("no-such-scheme", "x"u8.ToArray()));
        await session.ExpectAsync(ClientState.AuthFailed);
        await FailsAsync(ZooKeeperError.AuthFailed, "/a", session.Client.GetDataAsync("/a"));
    }

    [TargetTheory, Apache, Own]
    public async Task Credentials_that_a_disconnected_client_adds_count_when_a_server_has_accepted_them(string target)
    {
        await using var session = await NewRootAsync(target);
        session.Network.Cut();
        await session.ExpectAsync(ClientState.Disconnected);
        var good = session.Client.AddAuthAsync("digest", "ann:secret"u8.ToArray());
        session.Network.Heal();
        await session.ExpectAsync(ClientState.Connected);
        await good;
        var mine = new AclList([new(Permissions.All, "auth", "")]);
        Assert.Equal("/mine", await session.Client.CreateAsync("/mine", Bytes("x"), acl: mine));

        session.Network.Cut();
        await session.ExpectAsync(ClientState.Disconnected);
        var bad = session.Client.AddAuthAsync("no-such-scheme", "x"u8.ToArray());
        session.Network.Heal();
        await FailsAsync(ZooKeeperError.AuthFailed, null, bad);
    }

    [TargetTheory, Apache, Own]
    public async Task A_client_neither_sees_nor_creates_the_path_of_its_chroot(string target)
    {
        var servers = await targets.GetAsync(target);
        var root = targets.NewRoot();
        await using var outside = await ClientSession.ConnectAsync(servers.Connect);
        await using var inside = await ClientSession.ConnectAsync(servers.Connect + root);
        await FailsAsync(ZooKeeperError.NoNode, "/a", inside.Client.CreateAsync("/a", Bytes("x")));
        await outside.Client.CreateAsync(root, Bytes("x"));
        await inside.Client.SyncAsync();
        Assert.Equal("/a", await inside.Client.CreateAsync("/a", Bytes("x")));
        await inside.Client.GetChildrenAsync("/", inside.Watch);
        await outside.Client.CreateAsync(root + "/b", Bytes("x"));
        await inside.ExpectAsync(WatchedEventType.ChildrenChanged, "/");
        Assert.NotNull(await outside.Client.ExistsAsync(root + "/a"));
    }

    [TargetTheory, Apache, Own]
    public async Task Sessions_and_data_survive_a_restart_of_all_servers(string target)
    {
        var servers = await targets.GetAsync(target);
        await using var session = await NewRootAsync(target, s => s with { SessionTimeoutMs = 4000 });
        var client = session.Client;
        var id = client.SessionId;
        await client.CreateAsync("/kept", Bytes("x"));
        await client.CreateAsync("/e", Bytes("x"), CreateMode.Ephemeral);
        await client.GetDataAsync("/kept", session.Watch);
        await servers.RestartAsync();
        await session.ExpectAsync(ClientState.Disconnected);
        await session.ExpectAsync(ClientState.Connected);
        Assert.Equal(id, client.SessionId);
        Assert.Equal(id, (await client.ExistsAsync("/e"))!.Value.EphemeralOwner);
        await client.SetDataAsync("/kept", Bytes("y"));
        // On a busy machine, the restarted servers may elect a second leader, and the client connects once more.
        var next = await session.NextAsync();
        while (next is ClientState) next = await session.NextAsync();
        Assert.Equal(new WatchedEvent(WatchedEventType.DataChanged, "/kept"), next);
    }

    [Fact]
    public async Task Requests_fail_if_no_server_is_reachable_within_the_session_timeout()
    {
        await using var session = StartConnecting(new ZooKeeperClientSettings
        {
            Connect = $"127.0.0.1:{Ports.Free()},127.0.0.1:{Ports.Free()}",
            SessionTimeoutMs = 300,
        });
        await FailsAsync(ZooKeeperError.ConnectionLoss, "/a", session.Client.GetDataAsync("/a"));
        await Assert.ThrowsAsync<ZooKeeperException>(() => session.Client.WaitConnectedAsync(50));
    }

    private async Task<ClientSession> NewRootAsync(string target,
        Func<ZooKeeperClientSettings, ZooKeeperClientSettings>? change = null)
    {
        var servers = await targets.GetAsync(target);
        var root = targets.NewRoot();
        await using (var outside = await ClientSession.ConnectAsync(servers.Connect))
            await outside.Client.CreateAsync(root, Bytes(""));
        var session = await ClientSession.ConnectAsync(servers.Connect + root, s => (change?.Invoke(s) ?? s) with { });
        await session.Client.SyncAsync();
        _roots[session] = root;
        return session;
    }

    /// <summary>Connects a new client with the same root path (chroot) as an existing client.</summary>
    private async Task<ClientSession> ConnectAsync(ClientSession sameRootAs, string target,
        Func<ZooKeeperClientSettings, ZooKeeperClientSettings>? change = null)
    {
        var session =
            await ClientSession.ConnectAsync((await targets.GetAsync(target)).Connect + _roots[sameRootAs], change);
        await session.Client.SyncAsync();
        return session;
    }

    private static async Task FailsAsync(ZooKeeperError error, string? path, Task request)
    {
        var failed = await Assert.ThrowsAnyAsync<ZooKeeperException>(() => request);
        Assert.Equal((error, path), (failed.Error, failed.Path));
    }

    private readonly Dictionary<ClientSession, string> _roots = [];
}
