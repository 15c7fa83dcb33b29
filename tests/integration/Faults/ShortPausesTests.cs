namespace Reference.Integration.Faults;

[Collection(OwnProcesses.Name)]
public sealed class ShortPausesTests
{
    [Clients.InstalledFact(Clients.Installed.Linux)]
    public async Task An_ensemble_server_gets_the_concurrent_collector_and_keeps_its_process_id()
    {
        await using var all = await OneBroker.StartEnsembleAsync([]);

        // This file shows the variables with which the program was started, and none that it has set since.
        var variables = (await File.ReadAllTextAsync($"/proc/{all.Ensemble.Pid}/environ")).Split('\0');

        Assert.Contains("DOTNET_gcConcurrent=1", variables);
        Assert.Contains(variables, variable => variable.StartsWith("DOTNET_GCgen0size=", StringComparison.Ordinal));
    }
}
