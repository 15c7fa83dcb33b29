using Reference.Commands;
using Reference.Integration.Operating;

namespace Reference.Integration.Release;

[Collection(NativeBuild.Name), Trait("Tier", "Nightly")]
public sealed class ForwardingTests
{
    [Fact]
    public async Task Running_the_brokers_project_starts_the_program()
    {
        // Both builds restore the program's packages into the same file.
        await NativeBuild.Ended;
        var help = await Checkout.Run("dotnet", "run", "-c", "Release", "--project", "src/Broker", "--", "--help");
        Assert.Contains(Help.About, help);
    }
}
