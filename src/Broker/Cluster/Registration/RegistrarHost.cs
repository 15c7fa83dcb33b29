using Microsoft.Extensions.Logging;
using Reference.Hosting;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Broker.Cluster;

/// <summary>Contains callbacks for changes of the broker's registration in ZooKeeper.</summary>
/// <param name="Join">Called with the id of the cluster that the broker belongs to.</param>
/// <param name="Registered">Called with the new broker epoch after each registration.</param>
/// <param name="Unregistered">Called when the registration has ended.</param>
/// <param name="MarkTailKept">Called when the broker must save the machine's boot id in its log directory.</param>
public sealed record RegistrationEvents(Action<string> Join, Action<BrokerEpoch> Registered, Action Unregistered,
    Action MarkTailKept);

/// <summary>Registers this broker in ZooKeeper. When the broker's session expires, this class registers the broker
/// again.</summary>
public sealed class RegistrarHost
{
    private readonly MetadataCore<RegistrarState> _core;
    private readonly RegistrationEvents _events;
    private readonly ILogger _log;
    private readonly TaskCompletionSource _firstRegistration = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public RegistrarHost(RegistrarSettings settings, RegistrarState initial, RegistrationEvents events, IClock clock,
        ILogger log, IReadOnlyList<IStepObserver<RegistrarState, Input, Effect>> observers)
    {
        (_events, _log) = (events, log);
        _core = new("registration", new(initial, new Registrar(settings).Take, observers), Run, clock, log);
        _core.Store.Purpose = "register in the ensemble";
        _core.StartedOver += RefuseIfStarting;
    }

    /// <summary>Receives the events of the broker's ZooKeeper session.</summary>
    public ISessionListener Listener => _core;

    /// <summary>Why this broker can't register, or null if it can.</summary>
    internal string? Trouble => _core.Store.Troubles.Current;

    /// <inheritdoc cref="MetadataCore{TState}.StateAsync"/>
    public Task<RegistrarState> StateAsync() => _core.StateAsync();

    /// <summary>This task completes when the broker has registered in ZooKeeper for the first time.</summary>
    public Task FirstRegistration => _firstRegistration.Task;

    /// <summary>Keeps the broker registered until <see cref="Close"/> is called. Throws a <see cref="UserError"/> if
    /// the broker can't register.</summary>
    public async Task RunAsync() => await await Task.WhenAny([_core.RunAsync(), _refused.Task]).ConfigureAwait(false);

    public void Close() => _core.Close(() => { });

    private void Run(Effect effect)
    {
        switch (effect)
        {
            case JoinCluster join:
                Join(join.Id);
                break;
            case Registered registered:
                _log.LogInformation("registered in the ensemble, with broker epoch {Epoch}", registered.Epoch);
                _events.Registered(registered.Epoch);
                _firstRegistration.TrySetResult();
                break;
            case Unregistered unregistered:
                _log.LogWarning("not registered in the ensemble: {Why}", unregistered.Why);
                _events.Unregistered();
                break;
            case MarkTailKept:
                _events.MarkTailKept();
                break;
            case Refuse refuse:
                _refused.TrySetException(new UserError(refuse.Why));
                break;
            default:
                throw new ArgumentOutOfRangeException(nameof(effect), effect, "not an effect of the registration");
        }
    }

    /// <summary>A starting broker doesn't wait for an operator, because nothing depends on it yet.</summary>
    private void RefuseIfStarting()
    {
        if (!FirstRegistration.IsCompleted && Trouble is { } why) _refused.TrySetException(new UserError(why));
    }

    private void Join(string cluster)
    {
        try
        {
            _events.Join(cluster);
        }
        catch (UserError e)
        {
            _refused.TrySetException(e);
        }
    }
}
