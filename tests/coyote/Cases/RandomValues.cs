using System.Security.Cryptography;

namespace Cases;

public class RandomValues
{
    private static readonly Random Static = new();

    [Fact]
    public void NewGuid_and_Random_follow_from_the_seed_of_the_run()
    {
        var drawn = Draw();
        Assert.Equal(drawn, Draw());
        Assert.Distinct(drawn);
    }

    [Fact]
    public void Allowing_data_nondeterminism_gives_really_random_values() => Assert.Empty(
        Draw(c => c.WithPartiallyControlledDataNondeterminismAllowed())
            .Intersect(Draw(c => c.WithPartiallyControlledDataNondeterminismAllowed())));

    [Fact]
    public void GUIDs_have_their_versions_and_the_virtual_time() => CoyoteTest.Run(() =>
    {
        var (four, seven) = (Guid.NewGuid(), Guid.CreateVersion7());
        Assert.Equal((4, 2, 7, 2), (four.Version, four.Variant >> 2, seven.Version, seven.Variant >> 2));
        Assert.StartsWith($"{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds():x12}", $"{seven:N}");
    }, runs: 8);

    [Fact]
    public Task Tasks_may_share_Random_Shared_but_no_other_Random()
    {
        Fails("Random.Next", () => Twice(() => Static.Next()));
        return Passes(() => Twice(() => Random.Shared.Next()));
    }

    private static List<object> Draw(Action<Microsoft.Coyote.Configuration>? configure = null)
    {
        List<object> drawn = [];
        CoyoteTest.Run(() => drawn.AddRange(Guid.NewGuid(), Guid.CreateVersion7(), Random.Shared.NextDouble(),
            new Random().NextInt64(), Static.NextDouble(), RandomNumberGenerator.GetInt32(int.MaxValue)),
            runs: 8, configure);
        return drawn;
    }
}
