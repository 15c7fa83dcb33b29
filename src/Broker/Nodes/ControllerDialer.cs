using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Reference.Broker.Connections;
using Reference.Broker.Settings;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Hosting.Tls;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Nodes;

/// <summary>Connects a node to the <see cref="ControllerPort"/> of another, with the TLS and the login of the
/// controllers' listener.</summary>
/// <param name="purpose"><see cref="ControllerPort.AsBroker"/> or <see cref="ControllerPort.AsServer"/>.</param>
/// <param name="cluster">The cluster for which this node's folders are formatted.</param>
internal sealed class ControllerDialer(
    BrokerSettings settings, string purpose, string cluster, INetwork plain, IClock clock, ILogger log) : INetwork
{
    private const int BetweenReportsMs = 10_000, BetweenProbesMs = 500, ProbeMs = 5000, MaxRefusalBytes = 4096;

    /// <summary>Vote, which only Raft has.</summary>
    private const ApiKey OfRaft = (ApiKey)52;

    private readonly INetwork _secured =
        new BrokerTls(settings, clock, log).Over(plain, settings.Node!.ListenerNames[0]);

    private long _nextReportMs = long.MinValue;

    private INetwork LoggedIn => settings.Logins.Own.TryGetValue(settings.Node!.ListenerNames[0], out var login)
        ? new SaslNetwork(_secured, login, clock)
        : _secured;

    public IListener Listen(IPEndPoint endpoint) => throw new NotSupportedException("a dialer opens no ports");

    [Rule("CTRL-NODE-2")]
    public async Task<IConnection> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        IConnection? connection = null;
        try
        {
            connection = await LoggedIn.ConnectAsync(host, port, cancellation).ConfigureAwait(false);
            using (cancellation.Register(connection.Abort)) await IntroduceAsync(connection).ConfigureAwait(false);
            return connection;
        }
        catch (IOException e)
        {
            connection?.Dispose();
            cancellation.ThrowIfCancellationRequested();
            if (e is TlsException { IsVerdict: true } or LoginRefusedException or MalformedFrameException)
                Report(Addresses.Join(host, port), e.Message);
            throw new IOException(e.Message, e);
        }
    }

    /// <summary>Asks each controller until it has answered once, and completes when all have or when cancelled.
    /// </summary>
    /// <exception cref="UserError">A controller is one of Kafka's.</exception>
    [Rule("CTRL-NODE-3")]
    public async Task RefuseKRaftAsync(CancellationToken cancellation)
    {
        var probes = settings.Node!.Controllers.Select(at => ProbeAsync(at.Host, at.Port, cancellation));
        await foreach (var probe in Task.WhenEach(probes).ConfigureAwait(false)) await probe.ConfigureAwait(false);
    }

    /// <summary>Passes a client's request on to the controller that leads.</summary>
    public async Task<DescribeQuorumResponse> DescribeQuorumAsync(DescribeQuorumRequest request)
    {
        if (request.Topics is not [{ Name: DescribeQuorumRequest.MetadataTopic, Partitions: [{ Index: 0 }] }])
            return new() { Error = ErrorCode.UnknownTopicOrPartition };
        using var over = new CancellationTokenSource();
        using var deadline = new Deadline(clock, ProbeMs, over.Cancel);
        var answers = settings.Node!.Controllers.Select(at => AskAsync(at.Host, at.Port, over.Token));
        await foreach (var answer in Task.WhenEach(answers).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is not { Topics: [{ Partitions: [{ Error: ErrorCode.None }] }] } led)
                continue;
            await over.CancelAsync().ConfigureAwait(false);
            return led;
        }
        return new() { Error = ErrorCode.NotLeaderOrFollower, ErrorMessage = "no controller leads at present" };

        async Task<DescribeQuorumResponse?> AskAsync(string host, int port, CancellationToken cancellation)
        {
            try
            {
                using var connection = await KafkaConnection.ConnectAsync(LoggedIn, host, port, purpose, cancellation)
                    .ConfigureAwait(false);
                return await connection.Send(Apis.DescribeQuorum, request).WaitAsync(cancellation)
                    .ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private async Task ProbeAsync(string host, int port, CancellationToken cancellation)
    {
        do
        {
            using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            using var deadline = new Deadline(clock, ProbeMs, late.Cancel);
            try
            {
                using var connection =
                    await KafkaConnection.ConnectAsync(_secured, host, port, purpose, late.Token).ConfigureAwait(false);
                if (!connection.Serves(OfRaft)) return;
                throw new UserError($"{Addresses.Join(host, port)} in {settings.Node!.ControllersKey} is a controller "
                    + "of Kafka's KRaft, whose quorum this node can't join. Nothing was changed there. Run this "
                    + "program on all nodes of a new cluster, and copy the records over");
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                // That controller may not have started yet.
            }
        }
        while (await clock.TryDelay(BetweenProbesMs, cancellation).ConfigureAwait(false));
    }

    private async Task IntroduceAsync(IConnection connection)
    {
        using var writer = new WireWriter();
        writer.BeginFrame();
        new RequestHeader(ControllerPort.Introduction, 0, 0, $"{purpose} {cluster}").Write(writer, flexible: false);
        writer.EndFrame();
        await connection.SendAsync(writer).ConfigureAwait(false);

        // The other side sends nothing more before we do, so this reader takes no bytes of the next protocol.
        using var frames = new FrameSource(connection, MaxRefusalBytes);
        using var answer = await frames.ReadAsync().ConfigureAwait(false) ?? throw new MalformedFrameException(
            "it closed the connection. Its listener may need TLS or a login, or be that of a broker or of KRaft");
        if (!answer.Bytes.IsEmpty)
            throw new MalformedFrameException(Properties.Shown(Encoding.UTF8.GetString(answer.Bytes.Span)));
    }

    /// <summary>Callers take a failure for an outage and try again in silence, but a refusal needs an operator.
    /// </summary>
    private void Report(string address, string reason)
    {
        if (clock.NowMs < Volatile.Read(ref _nextReportMs)) return;
        Volatile.Write(ref _nextReportMs, clock.NowMs + BetweenReportsMs);
        log.LogWarning("no link to the controller at {Address}: {Reason}", address, reason);
    }
}
