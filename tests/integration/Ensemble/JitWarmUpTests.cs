using Reference.Ensemble;

namespace Reference.Integration.Ensemble;

public sealed class JitWarmUpTests
{
    [Fact]
    public void The_warm_up_establishes_two_leaders() => Assert.Equal(2, JitWarmUp.Run());
}
