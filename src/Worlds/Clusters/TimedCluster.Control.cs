using System.Runtime.CompilerServices;
using Reference.Models;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Worlds.Nodes;
using Reference.Worlds.Partitions;
using Replicas = Reference.Replication.Replicas;

namespace Reference.Worlds.Clusters;

/// <summary>The controllers, the registrars and the ensemble, whose responses and events arrive at once.</summary>
internal sealed partial record TimedCluster
{
    private void StepController(int i, Input input)
    {
        var (node, step, breach) = _cores.Take(i, _controllers[i], input);
        (_controllers, _breach) = (_controllers.SetItem(i, node), _breach ?? breach);
        if (step.ToStore.IsEmpty && step.Probed.IsEmpty) return;
        Set(i, _brokers[i] with
        {
            ControllerRequests = _brokers[i].ControllerRequests.AddRange(step.ToStore),
            DueProbes = _brokers[i].DueProbes.Union([.. step.Probed.Select(broker => broker.Id)]),
        });
        if (step.Activates) StepController(i, new ProbingStarted());
    }

    /// <summary>A broker registers in one move, and that ends its replica's role (CTRL-REG-10).</summary>
    private void StepRegistrar(int i, Input input)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();    // wrong code may rewrite its registration for ever
        var step = new RegistrarNode(_brokers[i].Registration, null).Take(_cores.Registrars[i], input);
        Set(i, _brokers[i] with { Registration = step.Node.State });
        _breach ??= Breach.Of(step.Judge(_cores.Checks, Id(i)));
        if (step.Node.Epoch != 0 && _replicas[i].Value.State.Phase != Replicas.ReplicaPhase.Offline)
            StepReplica(i, new Replicas.StopReplicaReceived(LeaderEpoch.None, Delete: false));
        foreach (var response in step.ToStore.Select(request => Serve(i, request)).OfType<Input>().ToList())
            StepRegistrar(i, response);
    }

    private void FireControllerTimer(int i, int timer) =>
        StepController(i, new AlarmFired(_controllers[i].Value.Timers[timer].Alarm));

    /// <summary>A broker notices that it has lost its connection or its session, or connects.</summary>
    private void Connect(int i)
    {
        var session = _brokers[i].Client.Session;
        Set(i, _brokers[i] with
        {
            Client = StoreClient.Of(session),
            IsConnected = ReachesEnsemble(i),
            Missed = [],
            ControllerRequests = [],
        });
        if (ReachesEnsemble(i) && !Store.Sessions.Contains(session))
        {
            if (session != 0) StepBoth(new Expired());
            _store = _cores.Stores.Of(new(Store.OpenSession()));
            Set(i, _brokers[i] with { Client = StoreClient.Of(session = Store.Zxid) });
        }
        StepBoth(ReachesEnsemble(i) ? new Connected(session) : new Disconnected());

        void StepBoth(Input input)
        {
            StepController(i, input);
            StepRegistrar(i, input);
        }
    }

    private void EndSession(long session)
    {
        _unheard = _unheard.RemoveAll(one => one.Session == session);
        Publish(StoreChange.OfExpiry(Store, session), Nobody);
    }

    private void ServeControllerOf(int i)
    {
        var requests = _brokers[i].ControllerRequests;
        Set(i, _brokers[i] with { ControllerRequests = requests.RemoveAt(0) });
        if (Serve(i, requests[0]) is { } response) StepController(i, response);
        else if (requests is [Watch, Read or List, ..]) ServeControllerOf(i);
    }

    private Input? Serve(int i, Effect request)
    {
        var (client, change, response) = _brokers[i].Client.Serve(Store, request);
        if (request is Watch) Set(i, _brokers[i] with { Client = client });
        Publish(change, i);
        return response;
    }

    private bool Transact(params ImmutableArray<MetadataOperation> operations) =>
        Publish(StoreChange.Of(Store, 0, operations, out _), Nobody);

    /// <summary>Only sessions and registrations use up a zxid, since only those are compared with others.</summary>
    private bool Publish(StoreChange? change, int writer)
    {
        if (change is null) return false;
        var registers = change.Keys.Any(key => key.Kind == MetadataKind.Broker
            && change.After.Read(key).Node?.Czxid == change.After.Zxid);
        _store = _cores.Stores.Of(new(registers ? change.After : change.After with { Zxid = change.Before.Zxid }));
        CheckStore(change, writer);
        for (var i = 0; i < TimedClusterSetup.Size; i++)
        {
            if (!Store.Sessions.Contains(_brokers[i].Client.Session)) continue;
            var events = new List<Changed>();
            Set(i, _brokers[i] with { Client = _brokers[i].Client.Notice(change, events.Add) });
            if (!HasSession(i)) Set(i, _brokers[i] with { Missed = _brokers[i].Missed.AddRange(events) });
            else foreach (var changed in events) Notify(i, changed);
        }
        // Nobody would notice the end of an abandoned session without znodes.
        foreach (var session in Store.Sessions)
            if (_brokers.All(b => b.Client.Session != session) && Store.Entries.All(e => e.Value.Owner != session))
                EndSession(session);
        return true;
    }

    private void Notify(int i, Changed changed)
    {
        if (changed.Key == MetadataKey.Broker(Id(i))) StepRegistrar(i, changed);
        else StepController(i, changed);
    }

    private void ProbeBroker(int i, BrokerId to)
    {
        Set(i, _brokers[i] with { DueProbes = _brokers[i].DueProbes.Remove(to) });
        if (_controllers[i].Value.Connections.FirstOrDefault(broker => broker.Id == to) is { } connection)
            SendProbe(i, to, connection.Epoch);
    }

    private void ProbeControllerFrom(int i)
    {
        Set(i, _brokers[i] with { IsControllerProbeDue = false });
        SendProbe(i, _brokers[i].Controller, BrokerEpoch.Unknown);
    }

    private void SendProbe(int i, BrokerId to, BrokerEpoch epoch)
    {
        var link = LinkOf(i, to.Value - 1);
        if (link == Link.Open) StepController(i, new ProbeAnswered(to, epoch, _brokers[to.Value - 1].Unreached));
        if (link == Link.Refused) StepController(i, new ProbeRefused(to, epoch));
    }

    private ControllerRequest OrderOf(int from, int to) =>
        _controllers[from].Value.Awaited.First(send => send.To == Id(to)).Request;

    private void DeliverOrder(int from, int to)
    {
        var request = OrderOf(from, to);
        if (_brokers[from].DueTimeouts.Contains(Id(to)))
            Set(from, _brokers[from] with { DueTimeouts = _brokers[from].DueTimeouts.Remove(Id(to)) });
        StepController(from,
            CommandLinkOf(from, to) == Link.Open ? Obey(to, request) : new Unanswered(Id(to), request.BrokerEpoch));
    }

    /// <summary>No request overtakes another here, so the correlation ids needn't grow.</summary>
    private Answered Obey(int i, ControllerRequest request)
    {
        var (before, check) =
            (_brokers[i].Seen, new FenceCheck(request, 1, _brokers[i].Registration.Epoch, Store.ControllerEpoch()));
        var (error, seen) = _cores.Fence.Check(before, request, check.Correlation, check.Mine, check.Granted);
        _breach ??= Breach.Of(Objection.OfModel<ControllerSeen, FenceCheck, ErrorCode>(
            _cores.Checks, _cores.Fence, Id(i), before, check, new(seen, [error]), request));
        Set(i, _brokers[i] with { Seen = new(seen.ControllerEpoch, Correlation: 0) });
        if (error == ErrorCode.None && request is UpdateMetadata update) Learn(i, update);
        return new(Id(i), request.BrokerEpoch, error, error != ErrorCode.None || CommandIn(request) is not { } command
            ? [] : [new(Partition, (ErrorCode)StepReplica(i, command).ToController)]);
    }

    /// <summary>Only one partition has replicas. The brokers just acknowledge the commands for others.</summary>
    private static Replicas.ReplicaInput? CommandIn(ControllerRequest request) => request switch
    {
        LeaderAndIsr { Partitions: [var order, ..] } when order.Partition == Partition =>
            new Replicas.LeaderAndIsrReceived(order.State, BrokerSet.Of(order.Replicas), NowMs),
        StopReplica { Partitions: [var stop, ..] } when stop.Partition == Partition =>
            new Replicas.StopReplicaReceived(stop.LeaderEpoch, stop.Delete),
        _ => null,
    };

    private void Learn(int i, UpdateMetadata update) => Set(i, _brokers[i] with
    {
        Controller = update.Controller,
        IsControllerProbeDue = update.Controller != Id(i)
            && (_brokers[i].IsControllerProbeDue || update.Controller != _brokers[i].Controller),
        Leader = update.Partitions.FirstOrDefault(p => p.Partition == Partition)?.State.Leader ?? _brokers[i].Leader,
        Epochs = [.. All.Select(id => update.Brokers.FirstOrDefault(b => b.Id == id)?.Epoch ?? BrokerEpoch.Unknown)],
    });
}
