using Reference.Coordination;

namespace Reference.Specifications.Services;

internal sealed partial class ServerModel
{
    private Specification Data => Applied.Data;

    /// <summary>Responds to all reads at the front of a client's queue of requests.</summary>
    private void AnswerReads(ConnectionId id)
    {
        while (Find(id) is { Waiting: [{ Request: not WriteRequest } first, .. var later] } client)
        {
            var result = Read(client, first.Request);
            var watches = WatchesAfter(client, first.Request, result).Distinct();
            Store(client with { Waiting = later, Watches = [.. watches] });
            Respond(id, first.Xid, result);
        }
    }

    private Result Read(ClientModel client, Request request) => request switch
    {
        GetAclRequest r => ReadAcl(client.Caller, r.Path),
        GetAllChildrenNumberRequest r => Data.IfReadable(client.Caller, r.Path,
            _ => new CountResult(Data.Znodes.Keys.Count(path => path != r.Path && Watch.IsInSubtree(path, r.Path)))),
        GetEphemeralsRequest r => new PathsResult(
            [.. Data.OwnedBy(client.Session).Where(path => path.StartsWith(r.Prefix ?? "", StringComparison.Ordinal))]),
        MultiReadRequest r => new MultiResult([.. r.Operations.Select(one => ReadInMulti(client, one))]),
        WhoAmIRequest => new WhoAmIResult(client.Caller.Names),
        AddWatchRequest r when !Enum.IsDefined(r.Mode) => new ErrorResult(ErrorCode.MarshallingError),
        AddWatchRequest => WatchAddedResult.Instance,
        CheckWatchesRequest r => LookForWatch(client, r.Path, r.Type),
        RemoveWatchesRequest r => LookForWatch(client, r.Path, r.Type),
        RefusedRequest r => new ErrorResult(r.Error),
        _ => Data.Read(client.Caller, request),
    };

    private Result ReadInMulti(ClientModel client, Request request) => request is GetDataRequest or GetChildrenRequest
        ? Read(client, request) : new ErrorResult(ErrorCode.Unimplemented);

    private Result ReadAcl(KnownCaller caller, string path)
    {
        if (Data.Find(path) is { } own && caller.May(Permissions.Admin, own.Acl))
            return new AclResult(own.Acl, own.Stat);
        return Data.IfReadable(caller, path, znode => new AclResult(KnownCaller.WithoutHashes(znode.Acl), znode.Stat));
    }
}
