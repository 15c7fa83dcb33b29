using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Bench.Growth;

/// <summary>A group's member that sends only what it must, so that thousands fit beside the servers.</summary>
internal abstract class BareMember(ClusterClient client, string group, CancellationToken cancellation) : IDisposable
{
    public const string Topic = "consumed";

    protected const int SessionMs = 300_000;

    private const int RetryMs = 100;

    private KafkaConnection? _connection;
    private long _offset;

    public int Coordinator { get; private set; }

    protected string Group => group;

    protected string Id { get; set; } = "";

    /// <summary>The generation, or the member's epoch.</summary>
    protected int Epoch { get; set; }

    /// <summary>Returns once the member is one of <paramref name="members"/> that have their shares.</summary>
    public abstract Task EnterAsync(int members);

    public async Task CommitAsync(int partition)
    {
        var response = await AskAsync(Apis.OffsetCommit, new()
        {
            GroupId = group,
            MemberId = Id,
            GenerationId = Epoch,
            Topics = [new() { Name = Topic, Partitions = [new() { Index = partition, Offset = ++_offset }] }],
        }, ErrorOf);
        if (ErrorOf(response) != ErrorCode.None) throw new KafkaException(ErrorOf(response), $"commit of {group}");

        static ErrorCode ErrorOf(OffsetCommitResponse response) => response.Topics[0].Partitions[0].Error;
    }

    public void Dispose() => _connection?.Dispose();

    protected async Task<TResponse> AskAsync<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request,
        Func<TResponse, ErrorCode> errorOf)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        for (; ; await Task.Delay(RetryMs, cancellation))
        {
            try
            {
                var response = await (_connection ??= await ConnectAsync()).Send(api, request);
                var error = errorOf(response);
                if (error is ErrorCode.None or ErrorCode.MemberIdRequired or ErrorCode.RebalanceInProgress)
                    return response;
                if (error == ErrorCode.CoordinatorLoadInProgress) continue;
                if (error is not (ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable))
                    throw new KafkaException(error, $"{api.Key} of {group}");
            }
            catch (IOException)
            {
                // The coordinator is dead, or there is none yet.
            }
            _connection?.Dispose();
            _connection = null;
        }
    }

    private async Task<KafkaConnection> ConnectAsync()
    {
        var any = await client.AnyConnection();
        var found = await any.Send(Apis.FindCoordinator, new FindCoordinatorRequest { Key = group });
        if (found.Error != ErrorCode.None) throw new IOException($"{group}: {found.Error}");
        Coordinator = found.NodeId;
        return await KafkaConnection.ConnectAsync(TcpNetwork.Instance, found.Host, found.Port, group, cancellation);
    }
}
