using Reference.Zab;

namespace Reference.Worlds.Ensembles;

/// <summary>A lab's core. A diagram marks the student's answers in its steps. It doesn't mark where this core differs
/// from ours, which would give the solution away and blame harmless differences.</summary>
internal interface IAsksSolution
{
    IEnumerable<string> AnswersIn(NodeState state, Input input);
}
