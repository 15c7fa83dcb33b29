using System.Text;
using Reference.Broker.Connections;
using Reference.Broker.Logins;
using Reference.Broker.Settings;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Nodes;

/// <summary>Serves a connection to a <see cref="ControllerPort"/> while it speaks Kafka's protocol.</summary>
/// <param name="desk">The listener's logins, or null if it has no SASL.</param>
internal sealed class NodeGreeting(IConnection connection, BrokerSettings settings, string cluster, LoginDesk? desk,
    AuditLog audit, Func<DescribeQuorumResponse> describe) : ILoginAnswers, IDisposable
{
    private const int MaxFrameBytes = 64 * 1024;
    private const sbyte OfControllers = 2;

    private static readonly Api[] Served =
        [Apis.ApiVersions, Apis.SaslHandshake, Apis.SaslAuthenticate, Apis.DescribeQuorum, Apis.DescribeCluster];

    private readonly WireWriter _answers = new();

    /// <summary>Returns the purpose of a node that is admitted, or null if the connection must end.</summary>
    /// <exception cref="MalformedRequestException">A controller doesn't serve the request.</exception>
    public async Task<string?> RunAsync()
    {
        using var frames = new FrameSource(connection, MaxFrameBytes);
        using var login = desk is null ? null : new ConnectionLogin(desk, connection, this);
        while (login is not { IsDismissed: true } && await frames.ReadAsync().ConfigureAwait(false) is { } frame)
        {
            (bool IsOver, string? Purpose) end = default;
            using (frame)
            {
                if (login is null || await login.PassesAsync(frame.Bytes).ConfigureAwait(false))
                    end = Answer(frame.Bytes, login?.Principal
                        ?? (connection.CertificateSubject is { } name ? $"User:{name}" : Caller.Anonymous));
            }
            await connection.SendAsync(_answers).ConfigureAwait(false);
            _answers.Clear();
            if (end.IsOver) return end.Purpose;
        }
        return null;
    }

    public void Send(LoginAnswer answer) => _answers.Response(answer.Api, answer.Header, answer.Message, answer.IsBare);

    public void TellVersions(RequestHeader header, ApiVersionsRequest? request) => Send(request is null
        ? new(Apis.ApiVersions, header, ApiVersionsAnswer.Unsupported())
        : new(Apis.ApiVersions, header, new ApiVersionsResponse
        {
            Apis = [.. Served.Select(a => new ApiVersion { Key = (short)a.Key, First = a.First, Last = a.Last })],
        }));

    public void Dispose() => _answers.Dispose();

    private (bool IsOver, string? Purpose) Answer(ReadOnlyMemory<byte> frame, string principal)
    {
        var reader = new WireReader(frame);
        var header = RequestHeader.Read(ref reader);
        if (header.ClientId?.StartsWith("raft-client-", StringComparison.Ordinal) == true)
            throw new MalformedRequestException("it is a node of Kafka's KRaft, which can't join this quorum");
        if (header.Key == ControllerPort.Introduction) return (true, Admit(header.ClientId ?? "", principal));
        if (header.Key == ApiKey.ApiVersions)
            TellVersions(header, Apis.ApiVersions.Serves(header.Version) ? new() : null);
        else if (header.Key == ApiKey.DescribeQuorum && Apis.DescribeQuorum.Serves(header.Version))
            Send(new(Apis.DescribeQuorum, header,
                IsTrusted(principal) ? describe() : new() { Error = ErrorCode.ClusterAuthorizationFailed }));
        else if (header.Key == ApiKey.DescribeCluster && Apis.DescribeCluster.Serves(header.Version))
            Send(new(Apis.DescribeCluster, header, new DescribeClusterResponse
            {
                EndpointType = OfControllers,
                ClusterId = cluster,
                Brokers =
                [
                    .. settings.Node!.Voters.Select(v =>
                        new DescribedBroker { NodeId = v.Id, Host = v.Host, Port = v.Port }),
                ],
            }));
        else
            throw new MalformedRequestException($"controllers don't serve {header.Key}: send it to a broker");
        return (false, null);
    }

    [Rule("CTRL-NODE-2")]
    private string? Admit(string introduction, string principal)
    {
        var words = introduction.Split(' ', 2);
        var refusal =
            !IsTrusted(principal) ? $"{principal} isn't in super.users"
            : words is not [ControllerPort.AsServer or ControllerPort.AsBroker, var its] ? "it names no purpose"
            : its != cluster ? $"INCONSISTENT_CLUSTER_ID: the controller is formatted for cluster {cluster}, and the "
                + $"node that connects for {its}"
            : null;
        if (refusal is not null) audit.Refuse(RefusalKind.Access, $"{connection.Remote}", Properties.Shown(refusal));
        _answers.BeginFrame();
        _answers.Raw(Encoding.UTF8.GetBytes(Properties.Shown(refusal ?? "")));
        _answers.EndFrame();
        return refusal is null ? words[0] : null;
    }

    /// <summary>Whoever is admitted can change all metadata, the ACLs too. A cluster works only if this node's own
    /// principal may do that, so that one needn't be a super user.</summary>
    private bool IsTrusted(string principal) =>
        settings.Authorizer is not { } authorizer || authorizer.SuperUsers.Contains(principal)
        || principal == OwnPrincipal;

    private string? OwnPrincipal => settings.Node!.ListenerNames[0] is var listener
        && settings.Logins.Own.TryGetValue(listener, out var login)
            ? login.User is { } user ? $"User:{user}" : null
            : settings.Tls.GetValueOrDefault(listener)?.Tls.ClientAuth is null or Hosting.Tls.ClientAuth.None
                ? Caller.Anonymous
                : null;
}
