using Reference.Coordination;
using static Reference.Coordination.WatchEventType;

namespace Reference.Specifications.Services;

internal sealed partial class ServerModel
{
    /// <summary>Sends one event to each client that has a matching watch and may read the znode, and removes
    /// the matching one-time watches.</summary>
    private void Fire(WatchEventType type, string path, AclList acl)
    {
        foreach (var client in Clients.Where(client => client.Watches.Any(watch => watch.Reports(type, path))))
        {
            if (client.Caller.May(Permissions.Read, acl)) Expect(new Notify(client.Id, type, path));
            Store(client with { Watches = client.Watches.RemoveAll(w => w.FiresOnce && w.Reports(type, path)) });
        }
    }

    private static Result LookForWatch(ClientModel client, string path, WatcherType type)
    {
        if (client.Watches.Any(watch => watch.Path == path && watch.HasType(type))) return DoneResult.Instance;
        return new ErrorResult(Enum.IsDefined(type) ? ErrorCode.NoWatcher : ErrorCode.MarshallingError);
    }

    private ImmutableArray<Watch> WatchesAfter(ClientModel client, Request request, Result result) => request switch
    {
        ExistsRequest { Watch: true } r when result is StatResult or ErrorResult { Error: ErrorCode.NoNode } =>
            client.Watches.Add(new(WatchKind.Data, r.Path)),
        _ when result is ErrorResult => client.Watches,
        GetDataRequest { Watch: true } r => client.Watches.Add(new(WatchKind.Data, r.Path)),
        GetChildrenRequest { Watch: true } r => client.Watches.Add(new(WatchKind.Child, r.Path)),
        AddWatchRequest { Mode: WatchMode.Persistent } r => client.Watches.Add(new(WatchKind.Persistent, r.Path)),
        AddWatchRequest r => client.Watches.Add(new(WatchKind.Recursive, r.Path)),
        RemoveWatchesRequest r => client.Watches.RemoveAll(watch => watch.Path == r.Path && watch.HasType(r.Type)),
        SetWatchesRequest r => client.Watches.AddRange(RestoreWatches(client, r)),
        _ => client.Watches,
    };

    /// <summary>Sends a reconnected client the watch events that it has missed. Returns the client's remaining
    /// watches.</summary>
    private IEnumerable<Watch> RestoreWatches(ClientModel client, SetWatchesRequest r)
    {
        (WatchKind Kind, string Path, WatchEventType? Missed)[] oneTime =
        [
            .. r.Data.Select(path => (WatchKind.Data, path, Missed(Data.Find(path)?.Stat.Mzxid, DataChanged))),
            .. r.Exist.Select(path => (WatchKind.Data, path, MissedCreation(path))),
            .. r.Child.Select(path => (WatchKind.Child, path, Missed(Data.Find(path)?.Stat.Pzxid, ChildrenChanged))),
        ];
        oneTime = [.. oneTime.Select(watch => IsHidden(watch.Path) ? watch with { Missed = null } : watch)];
        foreach (var (_, path, missed) in oneTime)
            if (missed is { } type) Expect(new Notify(client.Id, type, path));
        return
        [
            .. oneTime.Where(watch => watch.Missed is null).Select(watch => new Watch(watch.Kind, watch.Path)),
            .. r.Persistent.Select(path => new Watch(WatchKind.Persistent, path)),
            .. r.PersistentRecursive.Select(path => new Watch(WatchKind.Recursive, path)),
        ];

        bool IsHidden(string path) => Data.Find(path) is { } znode && !client.Caller.May(Permissions.Read, znode.Acl);

        WatchEventType? MissedCreation(string path) => Data.Znodes.ContainsKey(path) ? Created : null;

        WatchEventType? Missed(long? changedAt, WatchEventType change) =>
            changedAt is null ? Deleted : changedAt > r.SeenZxid ? change : null;
    }
}
