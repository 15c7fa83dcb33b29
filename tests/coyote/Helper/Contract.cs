namespace Helper;

public abstract class Contract
{
    [Xunit.Fact]
    public Task Is_inherited() => Task.Run(() => { });
}
