using System.Diagnostics;
using System.Runtime.InteropServices;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Chaos;

[Collection(OwnProcesses.Name)]
public sealed class KilledChaosTests
{
    private const PosixSignal SigStop = (PosixSignal)19;

    [InstalledFact(Installed.Linux), Trait("Tier", "Nightly")]
    public async Task A_paused_server_ends_when_chaos_is_killed()
    {
        using var folder = new TemporaryFolder();
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var chaos =
            Process.Start(ProgramFile.StartInfo(ClusterProcess.DefaultProgram, "chaos", "--dir", folder.At("run")))!;
        var (file, pid) = (folder.At("run/ensemble-1/pid"), 0);
        while (!File.Exists(file) || !int.TryParse(File.ReadAllText(file), out pid))
            await Task.Delay(10, patience.Token);
        using var server = Process.GetProcessById(pid);
        server.Signal(SigStop);

        chaos.Kill();

        // A process that has ended has no command line, even if nobody collects its exit code.
        while ((await Installed.Run("/bin/cat", "", $"/proc/{pid}/cmdline")).StandardOutput != "")
            await Task.Delay(10, patience.Token);
    }
}
