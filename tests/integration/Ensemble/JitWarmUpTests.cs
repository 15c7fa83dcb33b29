using Reference.Ensemble;

namespace Reference.Integration.Ensemble;

public sealed class RehearsalTests
{
    [Fact]
    public void The_rehearsal_establishes_two_leaders() => Assert.Equal(2, Rehearsal.Run());
}
