using System.Text;
using Reference.Coordination;
using Reference.Hosting;
using Reference.Wire.Jute;

namespace Reference.Ensemble.ClientProtocol;

/// <summary>Decodes the requests that clients send in ZooKeeper's protocol.</summary>
public static class RequestReading
{
    /// <summary>Decodes a client's request, and the number (xid) that the client gave to the request.</summary>
    /// <exception cref="MalformedFrameException">The header or a login is unreadable.</exception>
    [Rule("COORD-WIRE-1"), Rule("COORD-WIRE-2")]
    public static Request Read(ReadOnlySpan<byte> frame, out int xid)
    {
        var reader = new JuteReader(frame);
        var header = reader.Read<RequestHeader>();
        var opcode = (Opcode)header.Type;
        xid = header.Xid;
        try
        {
            return Body(ref reader, opcode);
        }
        catch (MalformedFrameException) when (opcode != Opcode.Auth)
        {
            return Unreadable(opcode);
        }
    }

    private static Request Body(ref JuteReader reader, Opcode opcode)
    {
        switch (opcode)
        {
            case Opcode.Ping: return Ping;
            case Opcode.GetData or Opcode.Exists or Opcode.GetChildren or Opcode.GetChildren2:
                return Read(reader.Read<ReadRecord>(), opcode);
            case Opcode.Create or Opcode.Create2 or Opcode.CreateContainer:
                return Create(reader.Read<CreateRecord>(), opcode);
            case Opcode.CreateTtl: return CreateTtl(reader.Read<CreateTtlRecord>());
            case Opcode.SetData: return SetData(reader.Read<SetDataRecord>());
            case Opcode.Delete or Opcode.Check: return DeleteOrCheck(reader.Read<PathAndNumber>(), opcode);
            case Opcode.Multi: return Multi(reader.Read<MultiRecord>());
            case Opcode.MultiRead: return MultiRead(reader.Read<MultiRecord>());
            case Opcode.Sync or Opcode.GetAcl or Opcode.GetAllChildrenNumber:
                return PathRequest(reader.Read<PathRecord>(), opcode);
            case Opcode.GetEphemerals: return new GetEphemeralsRequest(reader.Read<PathRecord>().Path);
            case Opcode.SetAcl: return SetAcl(reader.Read<SetAclRecord>());
            case Opcode.AddWatch: return WatchRequest(reader.Read<PathAndNumber>(), opcode);
            case Opcode.CheckWatches or Opcode.RemoveWatches: return WatchRequest(reader.Read<PathAndNumber>(), opcode);
            case Opcode.SetWatches:
                return SetWatches(new SetWatches2Record { OneShot = reader.Read<SetWatchesRecord>() });
            case Opcode.SetWatches2: return SetWatches(reader.Read<SetWatches2Record>());
            case Opcode.Auth: return Auth(reader.Read<AuthPacket>());
            case Opcode.Reconfig: return Reconfig(reader.Read<ReconfigRecord>());
            case Opcode.WhoAmI: return WhoAmI;
            case Opcode.CloseSession: return CloseSession;
            case Opcode.DeleteContainer: return DeleteContainer(reader.Rest());
            default: return new RefusedRequest((int)opcode, ErrorCode.Unimplemented);
        }
    }

    private static readonly PingRequest Ping = new();
    private static readonly WhoAmIRequest WhoAmI = new();
    private static readonly CloseSessionRequest CloseSession = new();

    private static RefusedRequest BadArguments(Opcode opcode) => new((int)opcode, ErrorCode.BadArguments);

    private static RefusedRequest Unreadable(Opcode opcode) => new((int)opcode, ErrorCode.MarshallingError);

    private static ReconfigRequest Reconfig(in ReconfigRecord r) =>
        new(r.Joining ?? "", r.Leaving ?? "", r.Members ?? "", r.FromVersion);

    private static Request PathRequest(in PathRecord r, Opcode opcode) => (r.Path, opcode) switch
    {
        (null, _) => Unreadable(opcode),
        (_, Opcode.Sync) => new SyncRequest(r.Path),
        (_, Opcode.GetAcl) => new GetAclRequest(r.Path),
        _ => new GetAllChildrenNumberRequest(r.Path),
    };

    private static Request Read(in ReadRecord r, Opcode opcode) => (r.Path, opcode) switch
    {
        (null, _) => Unreadable(opcode),
        (_, Opcode.GetData) => new GetDataRequest(r.Path, r.Watch),
        (_, Opcode.Exists) => new ExistsRequest(r.Path, r.Watch),
        _ => new GetChildrenRequest(r.Path, r.Watch, WantsStat: opcode == Opcode.GetChildren2),
    };

    private static Request Create(in CreateRecord r, Opcode opcode)
    {
        if (r.Path is null) return Unreadable(opcode);
        return new CreateRequest(r.Path, r.Data, AclRecord.ToList(r.Acl), (CreateMode)r.Flags,
            WantsStat: opcode != Opcode.Create);
    }

    /// <summary>Other flags count as unknown ones, which the leader refuses, so that a <c>multi</c> names the
    /// operation.</summary>
    private static Request CreateTtl(in CreateTtlRecord r) => Create(r.Create, Opcode.CreateTtl) switch
    {
        CreateRequest { HasTtl: true } create => create with { TtlMs = r.TtlMs },
        CreateRequest create => create with { Mode = (CreateMode)(-1) },
        var refused => refused,
    };

    /// <summary>Since ZooKeeper 3.9, the path's length comes before it.</summary>
    private static DeleteContainerRequest DeleteContainer(ReadOnlySpan<byte> body) =>
        new(Encoding.UTF8.GetString(body is [0, _, _, _, .. var path] ? path : body));

    private static Request SetData(in SetDataRecord r) =>
        r.Path is null ? BadArguments(Opcode.SetData) : new SetDataRequest(r.Path, r.Data, r.Version);

    private static Request SetAcl(in SetAclRecord r) =>
        r.Path is null ? BadArguments(Opcode.SetAcl) : new SetAclRequest(r.Path, AclRecord.ToList(r.Acl), r.Version);

    private static Request DeleteOrCheck(in PathAndNumber r, Opcode opcode) => (r.Path, opcode) switch
    {
        (null, _) => Unreadable(opcode),
        (_, Opcode.Delete) => new DeleteRequest(r.Path, r.Number),
        _ => new CheckRequest(r.Path, r.Number),
    };

    private static Request WatchRequest(in PathAndNumber r, Opcode opcode) => (r.Path, opcode) switch
    {
        (null, _) => Unreadable(opcode),
        (_, Opcode.AddWatch) => new AddWatchRequest(r.Path, (WatchMode)r.Number),
        (_, Opcode.CheckWatches) => new CheckWatchesRequest(r.Path, (WatcherType)r.Number),
        _ => new RemoveWatchesRequest(r.Path, (WatcherType)r.Number),
    };

    private static Request Multi(in MultiRecord r)
    {
        var operations = ImmutableArray.CreateBuilder<WriteRequest>(r.Operations!.Length);
        foreach (ref readonly var item in r.Operations.AsSpan())
        {
            if (Operation(item) is not WriteRequest operation) return Unreadable(Opcode.Multi);
            operations.Add(operation);
        }

        return new MultiRequest(operations.MoveToImmutable());
    }

    private static Request MultiRead(in MultiRecord r)
    {
        var operations = ImmutableArray.CreateBuilder<Request>(r.Operations!.Length);
        foreach (ref readonly var item in r.Operations.AsSpan())
        {
            var operation = Operation(item);
            if (operation is not (GetDataRequest or GetChildrenRequest)) return Unreadable(Opcode.MultiRead);
            operations.Add(operation);
        }

        return new MultiReadRequest(operations.MoveToImmutable());
    }

    private static Request Operation(in MultiOperationRecord item)
    {
        var opcode = (Opcode)item.Header.Type;
        return opcode switch
        {
            Opcode.Delete or Opcode.Check => DeleteOrCheck(item.Versioned, opcode),
            Opcode.SetData => SetData(item.SetData),
            Opcode.GetData or Opcode.GetChildren => Read(item.Read, opcode),
            Opcode.CreateTtl => CreateTtl(item.CreateTtl),
            _ => Create(item.Create, opcode),
        };
    }

    private static SetWatchesRequest SetWatches(in SetWatches2Record r) => new(
        r.OneShot.LastZxidSeen, Paths(r.OneShot.Data), Paths(r.OneShot.Exist), Paths(r.OneShot.Child),
        Paths(r.Persistent), Paths(r.Recursive));

    private static ImmutableArray<string> Paths(string?[]? paths)
    {
        if (paths is null or []) return [];
        var builder = ImmutableArray.CreateBuilder<string>(paths.Length);
        foreach (var path in paths)
            builder.Add(path ?? throw new MalformedFrameException("a list of watches contains a null path"));
        return builder.MoveToImmutable();
    }

    private static AuthRequest Auth(in AuthPacket packet) => new(packet.Scheme ?? "", packet.Credentials);
}
