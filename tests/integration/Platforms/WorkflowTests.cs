using Reference.Integration.Clients;

namespace Reference.Integration.Platforms;

public sealed class WorkflowTests
{
    [InstalledFact(Installed.Actionlint), Trait("Tier", "Full")]
    public async Task The_workflows_pass_actionlint() => Assert.Equal("", await Checkout.Run(
        Installed.InRepository(Installed.Actionlint), Directory.GetFiles(Installed.InRepository(".github/workflows"))));
}
