using System.Diagnostics;
using System.Security.Cryptography;
using CliWrap.Buffered;
using Reference.Commands;
using Reference.Integration.Clients;
using Reference.Integration.Hosting;

namespace Reference.Integration.Operating;

/// <summary>Gives the manifests to a real Kubernetes API server, which knows more rules than the schemas do. No node
/// joins it, so no container starts.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly")]
public sealed class ApiServer
{
    private const string Tools = "artifacts/kubernetes", Token = "test";

    [KubernetesFact]
    public async Task An_API_server_accepts_all_manifests_and_refuses_a_broken_one()
    {
        using var folder = new TemporaryFolder();
        var port = LocalCluster.FreePorts(3);
        var (store, peers) = ($"http://127.0.0.1:{port + 1}", $"http://127.0.0.1:{port + 2}");
        using (var key = RSA.Create()) File.WriteAllText(folder.At("key.pem"), key.ExportRSAPrivateKeyPem());
        File.WriteAllText(folder.At("tokens.csv"), $"{Token},test,1,system:masters\n");
        File.WriteAllText(folder.At("kubeconfig"), "");
        using var etcd = new Daemon("etcd", $"--data-dir={folder.At("etcd")}", "--unsafe-no-fsync",
            $"--listen-client-urls={store}", $"--advertise-client-urls={store}", $"--listen-peer-urls={peers}");
        using var server = new Daemon("kube-apiserver", $"--etcd-servers={store}", $"--cert-dir={folder.Path}",
            "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", $"--secure-port={port}",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
            $"--token-auth-file={folder.At("tokens.csv")}", "--service-account-issuer=test",
            $"--service-account-key-file={folder.At("key.pem")}",
            $"--service-account-signing-key-file={folder.At("key.pem")}");
        // Under this label, the server warns about a pod that asks for more rights than it needs.
        string[] label = ["label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted"];
        for (var waited = Stopwatch.StartNew(); (await Kubectl("", label)).ExitCode != 0; await Task.Delay(250))
            Assert.True(server.IsRunning && waited.Elapsed < TimeSpan.FromMinutes(3), $"{etcd}\n{server}");

        var manifests = string.Join("\n---\n", ((string[])["kubernetes", "checks"])
            .SelectMany(name => Directory.GetFiles(Installed.InRepository($"deploy/{name}"), "*.yaml"))
            .Select(File.ReadAllText));
        var applied = Operator.AssertSuccess(await Apply(manifests));
        Assert.Contains("statefulset.apps/broker created", applied);
        Assert.Contains("job.batch/shards created", applied);
        var broken = await Apply(manifests.Replace("completionMode: Indexed", "completionMode: NonIndexed"));
        Assert.Contains("requires indexed completion mode", broken.StandardError);

        Task<BufferedCommandResult> Apply(string yaml) =>
            Kubectl(yaml, "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-");

        Task<BufferedCommandResult> Kubectl(string input, params string[] arguments) => Installed.Run(PathOf("kubectl"),
            input, [$"--kubeconfig={folder.At("kubeconfig")}", $"--cache-dir={folder.At("cache")}", $"--token={Token}",
                $"--server=https://127.0.0.1:{port}", "--insecure-skip-tls-verify", .. arguments]);
    }

    private static string PathOf(string tool) => Installed.InRepository($"{Tools}/bin/{tool}");

    private sealed class KubernetesFactAttribute : FactAttribute
    {
        public KubernetesFactAttribute() => Skip = File.Exists(PathOf("kube-apiserver")) ? null
            : $"run: micromamba create -y -p ./{Tools} -c conda-forge kubernetes-server kubernetes-client etcd";
    }

    private sealed class Daemon : IDisposable
    {
        private readonly Process _process;
        private volatile string? _lastLine;

        public Daemon(string tool, params string[] arguments)
        {
            _process = Process.Start(new ProcessStartInfo(PathOf(tool), arguments) { RedirectStandardError = true })!;
            _process.ErrorDataReceived += (_, line) => _lastLine = line.Data ?? _lastLine;
            _process.BeginErrorReadLine();
        }

        public bool IsRunning => !_process.HasExited;

        public override string ToString() => $"{_process.StartInfo.FileName}: {_lastLine}";

        public void Dispose()
        {
            _process.Kill();
            _process.WaitForExit();
            _process.Dispose();
        }
    }
}
