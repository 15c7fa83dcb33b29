using Microsoft.Extensions.Logging;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Clients.ZooKeeper;

/// <summary>A client of a ZooKeeper ensemble, with one session. When the connection to one server is lost, the client
/// connects to another server.</summary>
/// <remarks>Several threads may use a client at the same time. The ensemble carries out the requests in the order of
/// the calls. The client's loop calls watchers and <see cref="StateChanged"/> in the order of the events, and before it
/// completes any later request. Watchers and event handlers must not block or throw. If the connection is lost,
/// requests in flight fail with <see cref="ZooKeeperError.ConnectionLoss"/>, and the ensemble may or may not have
/// carried them out. Requests that are made without a connection wait for the next connection, and fail after about one
/// session timeout. The client sets its watches again on the next connection. A request beyond the servers'
/// <c>jute.maxbuffer</c> loses the connection at first, and then fails with
/// <see cref="ZooKeeperError.TooLarge"/>.</remarks>
public sealed partial class ZooKeeperClient : IAsyncDisposable
{
    private readonly ZooKeeperClientSettings _settings;
    private readonly INetwork _network;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly Chroot _chroot;
    private readonly ImmutableArray<(string Host, int Port)> _servers;
    private readonly object _gate = new();
    private readonly Queue<Call> _waiting = new();
    private readonly LoopScope _scope = new("the ZooKeeper client");
    private readonly ClientWatches _watches;
    private readonly RequestLimit _limit = new();
    private readonly CancellationTokenSource _ended = new();
    private Task? _loop;
    private ServerLink? _link;

    /// <summary>Creates a client. The client connects to the ensemble only after <see cref="Start"/> is
    /// called.</summary>
    /// <exception cref="UserError">The connection string is invalid.</exception>
    public ZooKeeperClient(ZooKeeperClientSettings settings, INetwork network, IClock clock, ILogger log)
    {
        (_settings, _network, _clock, _log, _watches) = (settings, network, clock, log, new(_scope));
        if (settings.Tls is { } tls) _network = tls.Over(network);
        (var servers, _chroot) = ConnectionString.Parse(settings.Connect);
        _servers = Shuffle(servers, settings.NextRandom);
        _auths = settings.Auth;
        TimeoutMs = settings.SessionTimeoutMs;
        if (settings.Session is var (id, password)) (SessionId, Password) = (id, Blob.Of(password));
    }

    /// <summary>Raised after each change of the client's state.</summary>
    public event Action<ClientState>? StateChanged;

    public ClientState State { get; private set; } = ClientState.Disconnected;

    /// <summary>The session's id, or 0 before the first connection.</summary>
    public long SessionId { get; private set; }

    /// <summary>The session's password. Another client needs this password to take over the session.</summary>
    public Blob Password { get; private set; }

    /// <summary>The session timeout that the ensemble has granted, in milliseconds. Before the first connection, this
    /// is the requested timeout.</summary>
    public int TimeoutMs { get; private set; }

    /// <summary>This task completes when the client has ended. It fails if a watcher or one of the client's own
    /// background tasks has thrown an exception.</summary>
    public Task Completion => _loop ?? Task.CompletedTask;

    /// <summary>Starts to connect to the ensemble.</summary>
    public void Start() => _loop ??= RunAsync();

    /// <summary>Waits until the client is connected and has a session.</summary>
    /// <exception cref="ZooKeeperException">No server responded within <paramref name="timeoutMs"/> milliseconds, or
    /// the session has ended.</exception>
    public async Task WaitConnectedAsync(long timeoutMs)
    {
        Task<ClientState> connectResult;
        lock (_gate) connectResult = _connectResult.Task;
        using var timer = new CancellationTokenSource();
        var timeout = _clock.Delay(timeoutMs, timer.Token);
        var first = await Task.WhenAny(new[] { connectResult, timeout }).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);
        if (first == timeout)
            throw new ZooKeeperException(ZooKeeperError.ConnectionLoss,
                $"no server of {_settings.Connect} responded within {timeoutMs} ms", null);
        var state = await connectResult.ConfigureAwait(false);
        if (state != ClientState.Connected) throw new ZooKeeperException(ErrorOf(state), "Connect", null);
    }

    /// <summary>Creates a znode and returns its path. The path of a sequential znode ends with a number that the
    /// ensemble has added.</summary>
    /// <exception cref="ZooKeeperException">NodeExists if the znode exists, NoNode if its parent is missing, or another
    /// error.</exception>
    public Task<string> CreateAsync(string path, Blob data, CreateMode mode = CreateMode.Persistent,
        AclList? acl = null) =>
        Ask(mode == CreateMode.Container ? Opcode.CreateContainer : Opcode.Create, path,
            CreateRecordOf(path, data, mode, acl),
            (ref JuteReader r) => _chroot.ToClientPath(r.Read<PathRecord>().Path));

    /// <summary>Creates a znode, and returns its path and stat.</summary>
    /// <exception cref="ZooKeeperException">The same errors as from <see cref="CreateAsync"/>.</exception>
    public Task<ZnodeCreated> CreateWithStatAsync(string path, Blob data, CreateMode mode = CreateMode.Persistent,
        AclList? acl = null) =>
        Ask(mode == CreateMode.Container ? Opcode.CreateContainer : Opcode.Create2, path,
            CreateRecordOf(path, data, mode, acl),
            (ref JuteReader r) =>
            {
                var created = r.Read<PathAndStat>();
                return new ZnodeCreated(_chroot.ToClientPath(created.Path), created.Stat.ToStat());
            });

    /// <summary>Deletes a znode if it has the expected version. Version −1 stands for any version.</summary>
    /// <exception cref="ZooKeeperException">NoNode, BadVersion, NotEmpty, or another error.</exception>
    public Task DeleteAsync(string path, int version = -1) =>
        Ask(Opcode.Delete, path, new PathAndNumber { Path = _chroot.ToServerPath(path), Number = version }, NoResult);

    /// <summary>Returns a znode's stat, or null if the znode doesn't exist. The watcher is called once, when the znode
    /// is next created or deleted, or its data changes.</summary>
    /// <exception cref="ZooKeeperException">Any error except NoNode.</exception>
    public async Task<Stat?> ExistsAsync(string path, Action<WatchedEvent>? watcher = null)
    {
        try
        {
            return await Ask(Opcode.Exists, path, ReadRecordOf(path, watcher), ReadStat, error =>
            {
                if (watcher is null) return;
                if (error == ZooKeeperError.Ok) _watches.Add(ClientWatches.Kind.Data, path, watcher);
                if (error == ZooKeeperError.NoNode) _watches.Add(ClientWatches.Kind.Exist, path, watcher);
            }).ConfigureAwait(false);
        }
        catch (ZooKeeperException e) when (e.Error == ZooKeeperError.NoNode)
        {
            return null;
        }
    }

    /// <summary>Returns a znode's data. The watcher is called once, when the data next changes or the znode is
    /// deleted.</summary>
    /// <exception cref="ZooKeeperException">NoNode, or another error.</exception>
    public Task<ZnodeData> GetDataAsync(string path, Action<WatchedEvent>? watcher = null) =>
        Ask(Opcode.GetData, path, ReadRecordOf(path, watcher), DataOf,
            WatchOnSuccess(ClientWatches.Kind.Data, path, watcher));

    /// <summary>Changes the ensemble's members, and returns the new <c>/zookeeper/config</c>.</summary>
    /// <param name="joining">The <c>server.N</c> lines to add or to replace.</param>
    /// <param name="leaving">The ids to remove.</param>
    /// <param name="members">The lines of all new members, if the other two are empty.</param>
    /// <param name="fromVersion">The version that the members must have, or −1 for any.</param>
    public Task<ZnodeData> ReconfigAsync(string[] joining, string[] leaving, string[] members, long fromVersion = -1)
    {
        var record = new ReconfigRecord { Joining = Text(joining), Leaving = Text(leaving), Members = Text(members) };
        return Ask(Opcode.Reconfig, null, record with { FromVersion = fromVersion }, DataOf);

        static string? Text(string[] items) => items is [] ? null : string.Join(',', items);
    }

    /// <summary>Replaces a znode's data if the znode has the expected version. Version −1 stands for any
    /// version.</summary>
    /// <exception cref="ZooKeeperException">NoNode, BadVersion, or another error.</exception>
    public Task<Stat> SetDataAsync(string path, Blob data, int version = -1) =>
        Ask(Opcode.SetData, path,
            new SetDataRecord { Path = _chroot.ToServerPath(path), Data = data, Version = version },
            ReadStat);

    /// <summary>Returns the names of a znode's children. The watcher is called once, when the list of children next
    /// changes or the znode is deleted.</summary>
    /// <exception cref="ZooKeeperException">NoNode, or another error.</exception>
    public Task<ImmutableArray<string>> GetChildrenAsync(string path, Action<WatchedEvent>? watcher = null) =>
        Ask(Opcode.GetChildren, path, ReadRecordOf(path, watcher),
            (ref JuteReader r) => Translate.Names(r.Read<NamesRecord>().Names),
            WatchOnSuccess(ClientWatches.Kind.Child, path, watcher));

    /// <summary>Returns a znode's stat and the names of its children. The watcher is called once, when the list of
    /// children next changes or the znode is deleted.</summary>
    /// <exception cref="ZooKeeperException">NoNode, or another error.</exception>
    public Task<ZnodeChildren> GetChildrenWithStatAsync(string path, Action<WatchedEvent>? watcher = null) =>
        Ask(Opcode.GetChildren2, path, ReadRecordOf(path, watcher), (ref JuteReader r) =>
        {
            var found = r.Read<NamesAndStat>();
            return new ZnodeChildren(Translate.Names(found.Names), found.Stat.ToStat());
        }, WatchOnSuccess(ClientWatches.Kind.Child, path, watcher));

    /// <summary>Carries out either all operations or none. Returns one result for each operation.</summary>
    /// <exception cref="ZooKeeperMultiException">An operation failed, so none was carried out.</exception>
    /// <exception cref="ZooKeeperException">The request failed for another reason.</exception>
    public Task<ImmutableArray<OperationResult>> MultiAsync(params ImmutableArray<Operation> operations) =>
        Ask(Opcode.Multi, null, new MultiRecord { Operations = [.. operations.Select(Encode)] },
            (ref JuteReader r) => Translate.Results(operations, r.Read<MultiReply>(), _chroot));

    /// <summary>Waits until the client's server knows all changes that were committed before this call. Later reads of
    /// this client show these changes.</summary>
    /// <exception cref="ZooKeeperException">The connection was lost, or the session has ended.</exception>
    public Task SyncAsync(string path = "/") =>
        Ask(Opcode.Sync, path, new PathRecord { Path = _chroot.ToServerPath(path) }, NoResult);

    /// <summary>Returns a znode's access control list.</summary>
    /// <exception cref="ZooKeeperException">NoNode, or another error.</exception>
    public Task<ZnodeAcl> GetAclAsync(string path) =>
        Ask(Opcode.GetAcl, path, new PathRecord { Path = _chroot.ToServerPath(path) }, (ref JuteReader r) =>
        {
            var found = r.Read<AclAndStat>();
            return new ZnodeAcl(AclRecord.ToList(found.Acl), found.Stat.ToStat());
        });

    /// <summary>Replaces a znode's access control list if the list has the expected version. Version −1 stands for any
    /// version.</summary>
    /// <exception cref="ZooKeeperException">NoNode, BadVersion, InvalidAcl, or another error.</exception>
    public Task<Stat> SetAclAsync(string path, AclList acl, int version = -1) =>
        Ask(Opcode.SetAcl, path,
            new SetAclRecord { Path = _chroot.ToServerPath(path), Acl = AclRecord.Of(acl), Version = version },
            ReadStat);

    /// <summary>Sets a watch that reports all future changes, and not only the next one. The mode decides whether the
    /// watch covers one znode or also all znodes below it.</summary>
    /// <exception cref="ZooKeeperException">Unimplemented if the server is older than ZooKeeper 3.6, or another
    /// error.</exception>
    public Task AddWatchAsync(string path, WatchMode mode, Action<WatchedEvent> watcher)
    {
        var request = new PathAndNumber { Path = _chroot.ToServerPath(path), Number = (int)mode };
        var kind = mode == WatchMode.Persistent ? ClientWatches.Kind.Persistent : ClientWatches.Kind.Recursive;
        return Ask(Opcode.AddWatch, path, request, NoResult, WatchOnSuccess(kind, path, watcher));
    }

    /// <summary>Removes all watches that this client has on a path.</summary>
    /// <exception cref="ZooKeeperException">NoWatcher if the path has no watch, or another error.</exception>
    public Task RemoveWatchesAsync(string path) =>
        Ask(Opcode.RemoveWatches, path,
            new PathAndNumber { Path = _chroot.ToServerPath(path), Number = (int)WatcherType.Any }, NoResult,
            error =>
            {
                if (error == ZooKeeperError.Ok) _watches.RemoveAll(path);
            });

    /// <summary>Adds credentials to this connection and all later ones. For the scheme <c>digest</c>, the credentials
    /// are <c>user:password</c>. The task completes when a server has accepted them.</summary>
    /// <exception cref="ZooKeeperException">AuthFailed if the ensemble refuses the credentials. The client has then
    /// ended.</exception>
    public Task AddAuthAsync(string scheme, byte[] credentials) =>
        Ask(Opcode.Auth, null, new AuthPacket { Scheme = scheme, Credentials = Blob.Of(credentials) }, NoResult,
            error =>
            {
                if (error == ZooKeeperError.Ok) _auths = _auths.Add((scheme, credentials));
            });

    private static ZnodeData DataOf(ref JuteReader r)
    {
        var found = r.Read<DataAndStat>();
        return new(found.Data, found.Stat.ToStat());
    }

    private static ImmutableArray<T> Shuffle<T>(ImmutableArray<T> items, Func<int, int> nextRandom)
    {
        var shuffled = items.ToBuilder();
        for (var i = shuffled.Count - 1; i > 0; i--)
        {
            var other = nextRandom(i + 1);
            (shuffled[i], shuffled[other]) = (shuffled[other], shuffled[i]);
        }

        return shuffled.ToImmutable();
    }

    private static ZooKeeperError ErrorOf(ClientState state) =>
        state == ClientState.AuthFailed ? ZooKeeperError.AuthFailed : ZooKeeperError.SessionExpired;

    private static bool NoResult(ref JuteReader reader) => true;

    private static Stat ReadStat(ref JuteReader reader) => reader.Read<StatRecord>().ToStat();

    private CreateRecord CreateRecordOf(string path, Blob data, CreateMode mode, AclList? acl) => new()
    {
        Path = _chroot.ToServerPath(path),
        Data = data,
        Acl = AclRecord.Of(acl ?? _settings.DefaultAcl(path)),
        Flags = (int)mode,
    };

    private MultiOperationRecord Encode(Operation operation) =>
        (operation is CreateOperation { Acl: null } c ? c with { Acl = _settings.DefaultAcl(c.Path) } : operation)
        .Encode(_chroot);

    private ReadRecord ReadRecordOf(string path, Action<WatchedEvent>? watcher) =>
        new() { Path = _chroot.ToServerPath(path), Watch = watcher is not null };

    private Action<ZooKeeperError>? WatchOnSuccess(ClientWatches.Kind kind, string path, Action<WatchedEvent>? watcher)
    {
        if (watcher is null) return null;
        return error =>
        {
            if (error == ZooKeeperError.Ok) _watches.Add(kind, path, watcher);
        };
    }

    private Task<TResult> Ask<TRequest, TResult>(Opcode opcode, string? path, TRequest request, ReadReply<TResult> read,
        Action<ZooKeeperError>? onReply = null)
        where TRequest : struct, IRecord
    {
        var call = new Call<TRequest, TResult>(opcode, path, request, read, onReply);
        Submit(call);
        return call.Result;
    }
}
