using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Simulates a ZooKeeper ensemble and the connection of one client. Other programs can change znodes between
/// any two operations of this client.</summary>
internal sealed record SimulatedEnsemble
{
    public MetadataStore Store { get; private init; } = MetadataStore.Empty;

    /// <summary>The client's latest session, which may have ended.</summary>
    public long Session { get; private init; }

    public bool IsConnected { get; private init; }

    /// <summary>The client's requests that the ensemble hasn't carried out yet.</summary>
    public ImmutableQueue<Effect> Requests { get; private init; } = [];

    /// <summary>The responses and watch events that haven't reached the client yet.</summary>
    public ImmutableQueue<Input> Replies { get; private init; } = [];

    public bool IsIdle => Requests.IsEmpty && Replies.IsEmpty;

    private ImmutableArray<MetadataKey> Watches { get; init; } = [];

    /// <summary>The results so far of the read request that is being served. A request can name several znodes, and the
    /// simulated ensemble reads one znode in each step.</summary>
    private ImmutableArray<MetadataEntry> PartlyRead { get; init; } = [];

    public MetadataNode? this[MetadataKey key] => Store.Read(key).Node;

    /// <summary>Gives the client a new connection. If its session has ended, the client gets a new session.</summary>
    public SimulatedEnsemble Connect()
    {
        if (Store.Sessions.Contains(Session)) return Disconnect() with { IsConnected = true };
        var opened = Store.OpenSession();
        return new() { Store = opened, Session = opened.Zxid, IsConnected = true };
    }

    public SimulatedEnsemble Disconnect() => new() { Store = Store, Session = Session };

    public SimulatedEnsemble Expire() => new() { Store = Store.EndSession(Session), Session = Session };

    /// <summary>Simulates the end of the client's process. The client's ephemeral znodes stay in the
    /// ensemble.</summary>
    public SimulatedEnsemble LoseClient() => new() { Store = Store };

    public SimulatedEnsemble Ask(Effect request) => this with { Requests = Requests.Enqueue(request) };

    public SimulatedEnsemble Deny() => (this with { Requests = Requests.Dequeue(out var request), PartlyRead = [] })
        .Reply(new Denied(request is Write, "no permission"));

    public SimulatedEnsemble Deliver(out Input reply) => this with { Replies = Replies.Dequeue(out reply) };

    /// <summary>Carries out the client's oldest request. If the request reads several znodes, each call of this method
    /// reads only one of them.</summary>
    public SimulatedEnsemble Serve()
    {
        var served = this with { Requests = Requests.Dequeue(out var request), PartlyRead = [] };
        switch (request)
        {
            case Watch watch:
                return served with { Watches = [.. Watches.Union(watch.Keys)] };
            case List list:
                return served.Reply(new Listed(list.Folder, [.. Store.List(list.Folder).Reverse()]));
            case Read read:
                var entries = PartlyRead.Add(Store.Read(read.Keys[PartlyRead.Length]));
                return entries.Length < read.Keys.Length ? this with { PartlyRead = entries }
                    : served.Reply(new Found(entries));
            default:
                return served.Apply(((Write)request).Operations, out var result).Reply(result);
        }
    }

    /// <summary>Creates or overwrites a znode on behalf of a program other than the simulated client.</summary>
    public SimulatedEnsemble Put(MetadataKey key, MetadataValue value) =>
        Apply([this[key] is { } node ? new SetEntry(key, value, node.Version) : new CreateEntry(key, value)], out _);

    /// <summary>Simulates another ZooKeeper client, such as an admin tool, that deletes a znode. Does nothing if the
    /// znode doesn't exist.</summary>
    public SimulatedEnsemble Remove(MetadataKey key) => Apply([new RemoveEntry(key)], out _);

    private SimulatedEnsemble Apply(ImmutableArray<MetadataOperation> operations, out Wrote result)
    {
        (var store, result, var changed) = Store.Write(Session, operations);
        var after = this with { Store = store };
        foreach (var key in changed)
        {
            after = after.Notify(key);
            var isCreatedOrDeleted = this[key] is null || after[key] is null;
            if (isCreatedOrDeleted && MetadataStore.FolderOf(key) is { } folder) after = after.Notify(folder);
        }
        return after;
    }

    private SimulatedEnsemble Notify(MetadataKey key) =>
        Watches.Contains(key) ? Reply(new Changed(key)) with { Watches = Watches.Remove(key) } : this;

    private SimulatedEnsemble Reply(Input reply) => this with { Replies = Replies.Enqueue(reply) };
}
