using Microsoft.Extensions.Logging;
using Reference.Ensemble.Broadcasting;
using Reference.Ensemble.Settings;
using Reference.Ensemble.Storage;
using Reference.Hosting;
using Reference.Zab;

namespace Reference.Ensemble.StateMachines;

/// <summary>Runs a user's state machine on a <see cref="BroadcastLoop"/>. A request goes to the leader as a finished
/// transaction, and gets its result when ZAB delivers that transaction at the caller's server.</summary>
internal sealed class MachineService : IReplicatedService
{
    private const int PartBytes = 64 * 1024, NoLeader = 0;

    private readonly IStateMachine _machine;
    private readonly int _self;
    private int _leader = NoLeader;

    public MachineService(IStateMachine machine, EnsembleSettings settings, Recovered recovered, IClock clock,
        ILogger logger)
    {
        (_machine, _self) = (machine, settings.MyId);
        if (recovered.Snapshot is { } snapshot) Restore(recovered.Durable.History.Base, snapshot);
        Loop = new(this, settings, recovered, clock, trace: null, observer: null, logger);
    }

    public BroadcastLoop Loop { get; }

    public Requests Requests { get; } = new();

    /// <summary>The leader under which this server serves. Any thread can read it.</summary>
    public int? Leader => Volatile.Read(ref _leader) is not NoLeader and var leader ? leader : null;

    public Zxid Applied { get; private set; }

    public object Summary => _machine.GetType().Name;

    public void Deliver(Zxid zxid, Payload transaction)
    {
        var bytes = transaction.Bytes.Span;
        if (!bytes.IsEmpty)
        {
            var result = bytes[0] == Request.ReadKind ? [] : Apply(zxid, bytes[Request.HeaderBytes..]);
            if (Requests.Find(bytes) is { } request) Answer(request, result);
        }
        Applied = zxid;
        SendRequests();
    }

    public IEnumerable<ReadOnlyMemory<byte>> Snapshot()
    {
        try
        {
            return PartsOf(_machine.Snapshot() ?? throw new InvalidOperationException("it returned null"));
        }
        catch (Exception e)
        {
            throw Failure($"Snapshot failed after transaction {Applied}", e);
        }
    }

    public void Restore(Zxid zxid, ReadOnlyMemory<byte> snapshot)
    {
        try
        {
            _machine.Restore(snapshot.Span);
        }
        catch (Exception e)
        {
            throw Failure($"Restore failed on the snapshot of transaction {zxid}", e);
        }
        Applied = zxid;
    }

    public void Activate(int epoch, NodeId leader)
    {
        Volatile.Write(ref _leader, leader.Value);
        SendRequests();
    }

    public void Depose(string why)
    {
        Volatile.Write(ref _leader, NoLeader);
        Requests.FailSent($"the server lost its leader or its majority: {why}");
    }

    /// <summary>The only input is the news that a request has been added.</summary>
    public void Take(object input) => SendRequests();

    /// <remarks>If this server no longer leads, ZAB ignores the proposal. It has then closed the link, so the sender
    /// fails the request.</remarks>
    public void Receive(NodeId from, object message) => Loop.Propose((Payload)message);

    private void SendRequests()
    {
        while (_leader != NoLeader && Requests.NextToSend() is { } request)
        {
            if (_leader == _self) Loop.Propose(request.Transaction);
            else Loop.Send(new(_leader), request.Transaction);
        }
    }

    private byte[] Apply(Zxid zxid, ReadOnlySpan<byte> command)
    {
        try
        {
            return _machine.Apply(command);
        }
        catch (Exception e)
        {
            throw Failure($"Apply failed on the command in transaction {zxid}, which stays in the log", e);
        }
    }

    private void Answer(Request request, byte[] result)
    {
        try
        {
            request.Read?.Invoke();
            request.Result.TrySetResult(result);
        }
        catch (Exception e)
        {
            request.Result.TrySetException(e);
        }
        Requests.Remove(request);
    }

    private InvalidOperationException Failure(string what, Exception cause) =>
        new($"{Summary}.{what}: {cause.Message.TrimEnd('.')}. Correct that method, and start the server again", cause);

    private static IEnumerable<ReadOnlyMemory<byte>> PartsOf(byte[] snapshot)
    {
        for (var at = 0; at < snapshot.Length; at += PartBytes)
            yield return snapshot.AsMemory(at, Math.Min(PartBytes, snapshot.Length - at));
    }
}
