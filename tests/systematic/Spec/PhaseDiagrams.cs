using System.Text;
using Reference.Coordination;
using Reference.Replication.Controllers;
using Reference.Replication.Groups;
using Reference.Replication.Replicas;
using Reference.Replication.Transactions;
using Reference.Zab;
using Stateless;

namespace Reference.Systematic.Spec;

/// <summary>Draws state diagrams for the specification. Each diagram shows the phases of one state machine, and the
/// allowed changes between them.</summary>
public static class PhaseDiagrams
{
    /// <summary>Returns the text of the page spec/generated/phases.md.</summary>
    public static string Page()
    {
        var page = new StringBuilder($"# Phases\n\n{SpecPages.Notice}\nEach core changes its phase only as its diagram "
            + $"shows. The label of an arrow says what causes the change. Any other change throws an exception.\n");
        Draw(page, "A ZAB server", Phases.Machine(Phase.Election));
        Draw(page, "A server of the coordination service", Reference.Coordination.Roles.Machine(default));
        Draw(page, "A client's connection", ConnectionPhases.Machine(default));
        Draw(page, "A replica of a partition", ReplicaPhases.Machine(default));
        Draw(page, "The controller", ControllerPhases.Machine(default));
        Draw(page, "The registration of a broker", RegistrarPhases.Machine(default));
        Draw(page, "A consumer group", GroupPhases.Machine(default));
        Draw(page, "A transaction", TransactionPhases.Machine(default));
        return page.ToString();
    }

    private static void Draw<TPhase, TTrigger>(StringBuilder page, string title, StateMachine<TPhase, TTrigger> machine)
        where TPhase : notnull
    {
        page.Append($"\n## {title}\n\n```mermaid\nstateDiagram-v2\n    [*] --> {machine.State}\n");
        foreach (var state in machine.GetInfo().States.OrderBy(s => (int)s.UnderlyingState))
            foreach (var moves in state.FixedTransitions
                .GroupBy(t => t.DestinationState.UnderlyingState).OrderBy(g => (int)g.Key))
            {
                var causes = moves.Select(t => t.Trigger.UnderlyingTrigger.ToString()).Order(StringComparer.Ordinal);
                page.Append($"    {state.UnderlyingState} --> {moves.Key}: {string.Join(", ", causes)}\n");
            }
        page.Append("```\n");
    }
}
