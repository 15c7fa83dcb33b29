using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Testing;

namespace Reference.Integration.Operating;

/// <summary>Runs this repository's program against a <see cref="TestCluster"/>. Spaces separate a command's
/// arguments.</summary>
internal static class Commanded
{
    public static Task<BufferedCommandResult> TryRun(string command, string input = "") =>
        Installed.Run(ClusterProcess.OwnProgram, input, command.Split(' '));

    public static Task<BufferedCommandResult> TryRun(this TestCluster cluster, string command, string input = "") =>
        TryRun($"{command} --bootstrap-server {cluster.BootstrapServers}", input);

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> Run(this TestCluster cluster, string command, string input = "") =>
        Operator.AssertSuccess(await cluster.TryRun(command, input));

    /// <summary>Checks the exit code and the message of a command, and returns all that it has printed.</summary>
    public static async Task<string> Fails(this Task<BufferedCommandResult> running, int code, string message)
    {
        var ran = await running;
        Assert.Contains(message, ran.StandardError);
        Assert.Equal(code, ran.ExitCode);
        return ran.StandardOutput + ran.StandardError;
    }

    public static BackgroundProcess Start(this TestCluster cluster, string command) =>
        new(ClusterProcess.OwnProgram, [.. command.Split(' '), "--bootstrap-server", cluster.BootstrapServers]);
}
