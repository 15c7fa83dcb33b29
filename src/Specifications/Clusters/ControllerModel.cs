using Reference.Checking;
using Reference.Replication;
using Reference.Replication.Controllers;

namespace Reference.Specifications.Clusters;

/// <summary>Specifies how a controller must behave. From the inputs that the controller has received so far, this model
/// computes the effects that the controller must return.</summary>
internal sealed partial class ControllerModel(ControllerSettings settings)
{
    private static readonly Requirement Status = new("CTRL-PHASE-1",
        "a broker's status page shows its true phase, its controller epoch, and the unreachable and stopping brokers");

    private RequiredEffects _required = new();
    private ImmutableArray<Effect> _actual = [];

    public ControllerPhase Phase { get; private set; }

    public bool IsController => Phase is ControllerPhase.Loading or ControllerPhase.Active;

    public bool IsActive => Phase == ControllerPhase.Active;

    /// <summary>Applies an input to a copy of this model, and compares the result with the controller's actual step.
    /// Returns the copy and the violated requirement, if any.</summary>
    public (ControllerModel Model, Broken? Broken) After(Input input, Step<ControllerState, Effect> step)
    {
        var next = (ControllerModel)MemberwiseClone();
        (next._required, next._actual, next._topicWrites) = (new(), step.Effects, []);
        next.Learn(input);
        next.RequirePendingWork();
        next.RememberRequests();
        return (next, next._required.Compare(step.Effects) ?? next.CompareStatus(step.State));
    }

    private void Learn(Input input)
    {
        switch (input)
        {
            case Connected connected: Connect(connected.Session); break;
            case Disconnected or Expired: Disconnect(); break;
            case Changed changed: LearnOfChange(changed.Key); break;
            case Listed or Found or Wrote: LearnFromEnsemble(input); break;
            case Answered answer: LearnFromBroker(answer); break;
            case Unanswered lost when IsAwaiting(lost.Broker, lost.BrokerEpoch): RequireRetry(lost.Broker); break;
            case ConnectionRefused refused: LearnOfRefusal(refused); break;
            case AlarmFired { Alarm: RetryBroker retry }: AllowRetry(retry.Broker); break;
            case AlarmFired { Alarm: CallDue due }: EndCall(due.Call, ErrorCode.RequestTimedOut); break;
            case AlarmFired { Alarm: RebalanceLeaders } when IsActive: Rebalance(); break;
            case CreateTopics request: Accept(request); break;
            case CreatePartitions request: Accept(request); break;
            case DeleteTopics request: Accept(request); break;
            case ControlledShutdown request: Accept(request); break;
            case ElectPreferred request when IsActive:
                RequestPreferred(p => request.Partitions.IsEmpty || request.Partitions.Contains(p.Id));
                break;
        }
    }

    /// <summary>Makes the test expect the controller to continue its unfinished work, such as leader elections and
    /// topic deletions. The controller must do this after every input.</summary>
    private void RequirePendingWork()
    {
        if (Phase == ControllerPhase.Loading && !IsReading) Activate();
        if (!IsActive) return;
        RequireDeletions();
        RequireElections();
        RequireClearedLossReports();
        RequireRequestsToBrokers();
        RequireTopicAnswers();
        RequireShutdownAnswers();
    }

    private Broken? CompareStatus(ControllerState s) =>
        Status.Same((Phase, _epoch, _unreachable, _stopping), (s.Phase, s.Epoch, s.Doubted, s.ShuttingDown));
}
