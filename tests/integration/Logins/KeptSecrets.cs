using System.Text;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Integration.Faults;
using Reference.Integration.Kafka;
using Reference.Integration.ZooKeeper.Servers;
using Reference.Replication.Logins;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Integration.Logins;

/// <summary>Gives a broker process secrets in every way that logins have, and looks for them in all that it
/// shows.</summary>
[Collection(OwnProcesses.Name), Trait("Tier", "Nightly"), Trait("Advisory", "CVE-2026-24308")]
public sealed class KeptSecrets
{
    private const string Word = "s3cret";
    private const sbyte BrokerResource = 4;

    private readonly int _port = Ports.Free(), _adminPort = Ports.Free();

    [Fact]
    public async Task No_secret_reaches_a_log_a_trace_a_page_a_metric_or_a_description()
    {
        using var provider = new IdentityProvider(SystemClock.Instance);
        await using var all = await OneBroker.StartEnsembleAsync([]);
        var trace = all.Folder.At("trace");
        await using var broker = ServerProcess.Start(["broker", "--trace", trace], all.Folder,
            [.. ServerProcess.BrokerConfig(1, all.LogDir, all.Port, all.EnsembleAddress), .. Lines(all, provider)]);
        await broker.WaitForBrokerAsync(all.Port);
        using var admin = await ClusterSteps.ConnectAsync(all.Port);
        var stored = await AddCarolAsync(admin);
        var token = provider.Token("carol");

        await LogInAsync(token, LoginPort.Forged(provider, "carol"));
        await broker.WaitForOutputAsync("before its login");

        using var http = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_adminPort}") };
        Dictionary<string, string> shown = new()
        {
            ["metrics"] = await http.GetStringAsync("/metrics"),
            ["state"] = await http.GetStringAsync("/state"),
            ["settings"] = await AnswerAsync(all.Port, Apis.DescribeConfigs, 2,
                new() { Resources = [new() { Type = BrokerResource, Name = "1" }], IncludeSynonyms = true }),
            ["quotas"] = await AnswerAsync(all.Port, Apis.DescribeClientQuotas, 0, new()),
            ["credentials"] = await AnswerAsync(all.Port, Apis.DescribeUserScramCredentials, 0, new()),
        };
        await Operating.Operator.Until(() => Task.FromResult(new FileInfo(trace).Length > 0));
        await broker.KillAsync();
        shown["trace"] = Encoding.UTF8.GetString(File.ReadAllBytes(trace));
        shown["logs"] = broker.Output + broker.Errors + all.Ensemble.Output + all.Ensemble.Errors;

        Assert.Contains("security_refusals_total{kind=\"login\"} 6", shown["metrics"]);
        Assert.Contains("plain.sasl.jaas.config", shown["settings"]);
        Assert.Contains("carol", shown["credentials"]);
        string[] secrets = [Word, "eyJ", token.Split('.')[2], .. stored.Split(',')[..3].Select(p => p.Split('=')[1])];
        Assert.Empty(from place in shown
                     from secret in secrets
                     where place.Value.Contains(secret, StringComparison.Ordinal)
                     select $"{secret} in {place.Key}");
    }

    /// <summary>Returns the credential as her znode has it.</summary>
    private static async Task<string> AddCarolAsync(KafkaConnection admin)
    {
        var salt = "the salt of carol"u8.ToArray();
        var salted = ScramPasswords.Salted(ScramMechanism.Sha256, $"carol-{Word}", salt, 4096);
        ScramCredentialUpsertion carol =
            new() { Name = "carol", Mechanism = 1, Iterations = 4096, Salt = salt, SaltedPassword = salted };
        await admin.Send(Apis.AlterUserScramCredentials, new() { Upsertions = [carol] });
        return ScramCredential.Of(ScramMechanism.Sha256, salted, salt, 4096).Text;
    }

    private static async Task<string> AnswerAsync<TRequest, TResponse>(
        int port, Api<TRequest, TResponse> api, short version, TRequest request)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        using var client = await RawClient.ConnectAsync(port);
        await client.WriteAsync(RawClient.Framed(RawClient.Request(api, request, version)));
        return Encoding.UTF8.GetString((await client.ReadAsync())!);
    }

    /// <summary>The last three lines have no effect, so the broker warns of them.</summary>
    private string[] Lines(OneBroker all, IdentityProvider provider) =>
    [
        $"listeners=PLAINTEXT://127.0.0.1:{all.Port},SASL://127.0.0.1:{_port}", $"admin.serverPort={_adminPort}",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL:SASL_PLAINTEXT", .. LoginPort.Lines(provider),
        "connection.authentication.timeout.ms=120000",
        $"{LoginPort.Prefix}plain.sasl.jaas.config={LoginPort.PlainModule} user_carol=carol-{Word};",
        $"sasl.jaas.config={LoginPort.PlainModule} user_dave=dave-{Word};",
        $"listener.name.other.plain.sasl.jaas.config={LoginPort.PlainModule} user_erin=erin-{Word};",
        $"sasl.jaas.confg={LoginPort.PlainModule} username=frank password=frank-{Word};",
    ];

    /// <summary>Logs in with three right secrets, three wrong ones, and three in the wrong place.</summary>
    private async Task LogInAsync(string token, string forged)
    {
        foreach (var (password, bearer) in new[] { ($"carol-{Word}", token), ($"wrong-{Word}", forged) })
            foreach (var login in (SaslLogin[])[SaslLogin.Plain("carol", password),
                SaslLogin.ScramSha256("carol", password), SaslLogin.Bearer(_ => Task.FromResult(bearer))])
            {
                var network = new SaslNetwork(TcpNetwork.Instance, login, SystemClock.Instance);
                var refusal = await Record.ExceptionAsync(async () => (await RawClient.ConnectAsync(_port, network))
                    .Dispose());
                Assert.Equal(bearer == forged, refusal is LoginRefusedException);
                Assert.DoesNotMatch($"{Word}|eyJ", $"{refusal} {login}");
            }
        foreach (var (mechanism, text) in new[] { ("PLAIN", $"carol:{Word}"), ("SCRAM-SHA-256", $"\0carol\0{Word}") })
        {
            using var client = await RawClient.ConnectAsync(_port);
            await client.HandshakeAsync(mechanism);
            Assert.DoesNotContain(Word, (await client.TokenAsync(text)).Text);
        }
        using var last = await RawClient.ConnectAsync(_port);
        await last.WriteAsync(RawClient.Framed([0, 36, .. Encoding.UTF8.GetBytes($"carol {Word}")]));
        Assert.Null(await last.ReadAsync());
    }
}
