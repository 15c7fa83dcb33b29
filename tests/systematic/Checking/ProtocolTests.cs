using Examples;
using Reference.Checking;
using Reference.Checking.Messaging;

namespace Reference.Systematic.Checking;

/// <summary>Tests the model checker and the random simulation, using the protocol in examples/Paxos.</summary>
public class ProtocolTests
{
    [Fact, Trait("Tier", "Full")]
    public void Paxos_chooses_at_most_one_value()
    {
        var explored = new Paxos().Explore(TextWriter.Null);
        Assert.Equal((true, 97_741), (explored.Fixpoint, explored.States));
    }

    [Fact, Trait("Tier", "Full")]
    public void The_bug_in_Paxos_is_drawn_with_its_messages()
    {
        var drawing = new StringWriter();
        new StubbornPaxos().Explore(drawing);

        Assert.Contains("├── Accept { Proposal = tea#1 } ──▶", $"{drawing}");
        Assert.Matches("(?s)16 moves.*BROKEN  AGREEMENT", $"{drawing}");
    }

    [Fact]
    public void An_exception_ends_an_exploration_with_a_shortest_run_its_message_and_its_stack()
    {
        var drawing = new StringWriter();
        Assert.Equal(4, new Throwing().Explore(drawing).Violation?.Moves.Length);
        Assert.Matches(@"(?s)receives Promise .* in the state .*DivideByZero.*Throwing\.Receive\(", $"{drawing}");
    }

    [Fact]
    public void An_exception_ends_a_simulated_run_with_its_seed_and_its_named_moves()
    {
        var start = new Network<Node, Message>(new Throwing());
        Stage stage = new Stage<Network<Node, Message>>(() => start) { World = "throwing", Nodes = 3 };

        var result = stage.Simulate(seed: 1, runs: 1);
        Assert.IsType<DivideByZeroException>(result.Found?.Exception);
        Assert.Contains($"seed {result.Found.Seed}", $"{result}");
        Assert.Contains("after: deliver at node", $"{result.Found}");

        var shortened = stage.Shrink(result.Found);
        Assert.Equal(4, shortened.Moves.Length);
        Assert.Equal(Thrown.InvariantId, stage.Narrate(shortened.Moves).Broken?.Invariant);
    }

    private sealed class Throwing : Paxos
    {
        public override Step<Node, Send> Receive(int node, Node s, int from, Message message) =>
            message is Promise && s.Promises == 1
                ? throw new DivideByZeroException()
                : base.Receive(node, s, from, message);
    }
}
