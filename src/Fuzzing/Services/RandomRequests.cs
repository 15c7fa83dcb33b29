using Reference.Coordination;

namespace Reference.Specifications.Services;

/// <summary>Creates random requests for a client. Most requests name existing znodes and their current versions, so
/// that many requests succeed.</summary>
internal sealed class RandomRequests(Dice dice, Specification data, Client client)
{
    /// <summary>A number that isn't a valid <c>CreateMode</c>, <c>WatchMode</c> or <c>WatcherType</c>.</summary>
    private const int Unknown = 9;

    private const int CreateWithTtlOpcode = 21, MaxOperations = 5, EnoughZnodes = 10, WrongVersion = 1000;

    public WriteRequest Write() => dice.Below(13) switch
    {
        0 or 1 or 2 => Multi(),
        3 or 4 => WriteNotAllowedInMulti(),
        5 => WriteWithSeveralMistakes(),
        _ => Operation(),
    };

    public Request Read() => dice.Below(12) switch
    {
        0 or 1 => new GetAclRequest(Path()),
        2 => new GetAllChildrenNumberRequest(Path()),
        3 => new GetEphemeralsRequest(dice.OneIn(3) ? null : Prefix()),
        4 => new MultiReadRequest(dice.UpTo(3, () => dice.OneIn(8) ? new GetAclRequest(Path()) : DataOrChildren())),
        5 => new WhoAmIRequest(),
        6 when dice.OneIn(3) => new ReconfigRequest("", "1", "", -1),
        6 => dice.OneIn(2) ? new PingRequest() : new RefusedRequest(CreateWithTtlOpcode, ErrorCode.Unimplemented),
        7 when dice.OneIn(2) => new AuthRequest("checked", Blob.None)
        {
            Outcome = dice.OneIn(6) ? new([], ErrorCode.AuthFailed) : new([dice.ProvenIdentity()], ErrorCode.Ok),
        },
        7 => new AuthRequest(dice.OneIn(4) ? dice.AnyOf(KnownCaller.Ip, "x509") : KnownCaller.Digest,
            dice.Credentials()),
        8 => new ExistsRequest(dice.OneIn(2) ? Path() : ChildPath(), dice.OneIn(2)),
        _ => DataOrChildren(),
    };

    public Request AboutWatches() => dice.Below(6) switch
    {
        0 => new AddWatchRequest(Path(), Any<WatchMode>()),
        1 => new CheckWatchesRequest(WatchedPath(), Any<WatcherType>()),
        2 or 3 => new RemoveWatchesRequest(WatchedPath(), Any<WatcherType>()),
        4 => SetWatches(),
        _ => DataOrChildren(),
    };

    private WriteRequest Operation()
    {
        var path = Path();
        var version = Version(data.Find(path)?.Stat.Version);
        return dice.Below(9) switch
        {
            0 or 1 => new SetDataRequest(path, Blob.Wrap(dice.Bytes()), version),
            2 => new CheckRequest(path, version),
            3 or 4 or 5 when data.Znodes.Count < EnoughZnodes => Create(),
            6 => Create(),
            _ => new DeleteRequest(path, version),
        };
    }

    private CreateRequest Create() => new(
        Path: dice.OneIn(6) ? dice.AnyOf(Path(), Misspelled(ChildPath())) : ChildPath(),
        Data: Blob.Wrap(dice.Bytes()),
        Acl: dice.OneIn(3) ? dice.Acl() : AclList.Open,
        Mode: dice.OneIn(4) ? CreateMode.Container : Any<CreateMode>(),
        WantsStat: dice.OneIn(2));

    /// <summary>Generates a write request that is often invalid in several ways at once, to test which error the leader
    /// reports first.</summary>
    private WriteRequest WriteWithSeveralMistakes()
    {
        var path = dice.AnyOf(Path(), dice.OddPath(), Misspelled(ChildPath()));
        var acl = dice.OneIn(2) ? new([]) : dice.Acl();
        return dice.Below(5) switch
        {
            0 => new DeleteRequest(path, WrongVersion),
            1 => new SetDataRequest(path, Blob.None, WrongVersion),
            2 => new SetAclRequest(path, acl, WrongVersion),
            _ => Create() with { Path = path, Acl = acl },
        };
    }

    private WriteRequest WriteNotAllowedInMulti()
    {
        var path = Path();
        return dice.Below(10) switch
        {
            0 => new CloseSessionRequest(),
            1 => new SyncRequest(path),
            2 or 3 or 4 or 5 => new DeleteContainerRequest(path),
            _ => new SetAclRequest(path, dice.Acl(), Version(data.Find(path)?.Stat.Aversion)),
        };
    }

    /// <summary>Generates a random <c>multi</c> request, which is an atomic batch of ZooKeeper operations. Each
    /// operation is chosen as if the earlier ones had already run. For example, an operation can delete a znode that
    /// the same batch has created.</summary>
    private MultiRequest Multi()
    {
        var (after, mayFail, operations) = (data, dice.OneIn(3), new List<WriteRequest>());
        for (var left = dice.Below(2 * MaxOperations); left > 0 && operations.Count < MaxOperations; left--)
        {
            var operation = mayFail && dice.OneIn(12) ? WriteNotAllowedInMulti()
                : new RandomRequests(dice, after, client).Operation();
            var written = after.Write(client.Caller, operation, zxid: 0, wallMs: 0);
            if (mayFail || written.Result is not ErrorResult) operations.Add(operation);
            after = written.After;
        }
        return new([.. operations]);
    }

    private Request DataOrChildren() => dice.OneIn(2) ? new GetDataRequest(Path(), !dice.OneIn(3))
        : new GetChildrenRequest(Path(), !dice.OneIn(3), dice.OneIn(2));

    /// <summary>Creates a random SetWatches request. A reconnecting client sends this request with the last zxid that
    /// it has seen, so that the server can report missed changes. To catch off-by-one errors, the method picks a zxid
    /// just before, at or just after a change to a random znode.</summary>
    private SetWatchesRequest SetWatches()
    {
        var (path, znode) = dice.AnyIn(data.Znodes);
        var seenZxid = dice.Near(dice.AnyOf(znode.Stat.Mzxid, znode.Stat.Pzxid));
        return new(seenZxid, Paths(2), Paths(2), Paths(2), Paths(1), Paths(1));

        ImmutableArray<string> Paths(int max) => dice.UpTo(max, () => dice.OneIn(2) ? path : Path());
    }

    private string Path() => dice.Below(12) switch
    {
        0 => dice.OneIn(3) ? Misspelled(CreatedPath()) : dice.OddPath(),
        1 => ChildPath(),
        2 => dice.AnyIn(data.Znodes).Key,
        _ => CreatedPath(),
    };

    /// <summary>Misspells a path in one of three ways: converts it to capital letters, removes its first slash, or
    /// appends a slash.</summary>
    private string Misspelled(string path) => dice.AnyOf(path.ToUpperInvariant(), path.TrimStart('/'), path + "/");

    /// <summary>Generates a random path prefix for a <c>getEphemerals</c> request. To get interesting results, the
    /// method often takes the path of one of the client's ephemeral znodes, and shortens or misspells it.</summary>
    private string Prefix()
    {
        var path = dice.AnyIn<string>([.. data.OwnedBy(client.Session).DefaultIfEmpty("/a")]);
        return dice.AnyOf(path[..dice.Below(path.Length + 1)], Misspelled(path), Path());
    }

    /// <summary>Returns the path of a znode that a client has created, or <c>/a</c> if there is none.</summary>
    private string CreatedPath() => dice.AnyIn<string>([.. data.Znodes.Keys.Where(IsCreated).DefaultIfEmpty("/a")]);

    private static bool IsCreated(string path) =>
        path != "/" && !path.StartsWith("/zookeeper", StringComparison.Ordinal);

    private string ChildPath() => (dice.OneIn(3) ? "" : Path()) + dice.AnyOf("/a", "/ab");

    private string WatchedPath() => client.Watches.IsEmpty || dice.OneIn(6) ? Path() : dice.AnyIn(client.Watches).Path;

    private int Version(int? current)
    {
        var right = dice.OneIn(3) ? Specification.AnyVersion : current ?? 0;
        return dice.OneIn(4) ? (int)dice.Near(right) : right;
    }

    private T Any<T>() where T : struct, Enum =>
        dice.OneIn(20) ? (T)Enum.ToObject(typeof(T), Unknown) : dice.AnyIn(Enum.GetValues<T>());
}
