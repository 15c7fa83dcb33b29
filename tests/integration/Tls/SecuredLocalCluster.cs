using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;
using Reference.Integration.Operating;

namespace Reference.Integration.Tls;

[Collection(OwnProcesses.Name)]
public sealed class SecuredLocalCluster : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Only_the_user_can_read_the_secrets_and_a_second_start_keeps_them()
    {
        var folder = LocalCluster.SecretsIn(_folder.Path);
        LocalCluster.Prepare(_folder.Path, 1000, 2000).Secure();
        var first = Directory.GetFiles(folder).ToDictionary(file => file, File.ReadAllText);
        var cluster = LocalCluster.Prepare(_folder.Path, 1000, 2000);
        cluster.Secure();

        Assert.Equal(first, Directory.GetFiles(folder).ToDictionary(file => file, File.ReadAllText));
        foreach (var path in first.Keys.Append(folder))
            if (!OperatingSystem.IsWindows()) Assert.Equal(0, (int)File.GetUnixFileMode(path) & 0b111_111);
        Assert.All(cluster.Processes,
            process => Assert.DoesNotContain(cluster.Secrets!.Password, File.ReadAllText(process.Configuration)));
        var plain = await Installed.Run(ClusterProcess.OwnProgram, "", "cluster", "--dir", _folder.Path);
        Assert.Contains("add --secure", plain.StandardError);
    }

    [InstalledFact(Installed.Kcat, Installed.ZkCli), Trait("Tier", "Nightly"), Trait("Advisory", "CVE-2026-24308")]
    public Task The_printed_settings_work_as_they_are() =>
        ServesAsync(ClusterProcess.OwnProgram, _folder.At("dé ta"), withZkCli: true);

    /// <summary>Runs <c>cluster --secure</c> with a build of the program, and returns the files that a broker has
    /// mapped into its memory.</summary>
    internal static async Task<string> ServesAsync(string program, string folder, bool withZkCli = false)
    {
        var layout = LocalCluster.OnFreePorts(folder);
        await using var cluster = new BackgroundProcess(program, "cluster", "--secure", "--dir", folder,
            "--ports", $"{layout.Brokers.First().Port}", "--ensemble-ports", $"{layout.Ensemble.First().Port}");
        var kcat = await cluster.UntilItPrints("(?<=^kcat: kcat -F ).*(?= -L)");
        var java = await cluster.UntilItPrints("(?<=^Java: ).*");

        Operator.AssertSuccess(await Shell($"seq 0 999 | kcat -F {kcat} -t numbers -P"));
        var read = await Shell($"{program} consume --topic numbers --from-beginning --max-messages 1000 {java}");

        Assert.Equal(Operator.Lines(1000), Operator.AssertSuccess(read));
        var status = Operator.AssertSuccess(await Shell(await cluster.UntilItPrints("(?<=^status: ).*")));
        Assert.Matches("(?s)follower.*controller", status);
        if (withZkCli)
        {
            var hint = await cluster.UntilItPrints("(?<=^zkCli: ).*");
            var listed = await Shell($"LC_ALL=C.UTF-8 {hint.Replace(" ls ", $" {ZkCli.WaitForConnection} ls ")}");
            Assert.Contains("[1, 2, 3]", listed.StandardOutput);
        }
        var wrong = await Shell($"kcat -F {kcat} -X sasl.password=wrong -L -m 3");
        Assert.Contains("SASL authentication error", wrong.StandardError);
        var password = File.ReadAllText(Path.Combine(LocalCluster.SecretsIn(folder), "admin.password")).Trim();
        Assert.All(layout.Processes, process => Assert.DoesNotMatch(
            $"{password}|PRIVATE KEY|unknown key|ignores these keys", string.Join('\n', process.LastLines(1000))));
        var maps = $"/proc/{File.ReadAllText(Path.Combine(layout.Brokers.First().Folder, "pid")).Trim()}/maps";
        return File.Exists(maps) ? File.ReadAllText(maps) : "";

        static Task<BufferedCommandResult> Shell(string line) => Installed.Run("/bin/sh", "", "-c", line);
    }
}
