using Reference.Broker.Groups;
using Reference.Broker.Partitions;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;
using Reference.Replication.Transactions;

namespace Reference.Broker;

/// <summary>Contains functions that create observers for the broker's state machines. An observer sees each step of a
/// state machine, for example to check invariants.</summary>
public sealed record BrokerObservers
{
    public static readonly BrokerObservers None = new();

    public ObserversOf<ControllerSettings, ControllerState> Controller { get; init; } = (_, _) => [];

    public ObserversOf<RegistrarSettings, RegistrarState> Registrar { get; init; } = (_, _) => [];

    public ReplicaObservers Replicas { get; init; } = (_, _) => [];

    public GroupObservers Groups { get; init; } = (_, _) => [];

    /// <summary>Creates the observers of the transaction coordinator for one partition of its log.</summary>
    internal Func<int, TransactionSettings,
        IReadOnlyList<IStepObserver<TransactionsState, TransactionInput, TransactionEffect>>> Transactions
    { get; init; } = (_, _) => [];

    /// <summary>Runs after each batch of work on the event loop of the broker's partitions, for example to flush the
    /// trace file.</summary>
    public Action? AfterBatch { get; init; }

    /// <summary>Receives the broker's id before any observer is created. The settings may have none.</summary>
    public Action<BrokerId>? Identified { get; init; }
}

/// <summary>Creates objects that observe each step of a state machine, for example to check invariants. The broker uses
/// this delegate for two state machines: the controller, and the one that registers the broker in ZooKeeper.</summary>
public delegate IReadOnlyList<IStepObserver<TState, Input, Effect>> ObserversOf<in TSettings, TState>(
    TSettings settings, TState first);
