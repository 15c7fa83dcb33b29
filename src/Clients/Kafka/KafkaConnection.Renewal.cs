using System.Net;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>Renews a login before the first request that would come too late (KIP-368). A broker takes nothing else
/// during a login, so requests wait meanwhile, and then leave in their order.</summary>
public sealed partial class KafkaConnection
{
    private readonly SaslConnection? _login;
    private Held? _held;

    private async Task RenewAsync()
    {
        try
        {
            await _login!.LogInAsync(new RenewalChannel(this), default).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            FailAll(e as IOException ?? new IOException($"the login at {Remote} can't be renewed: {e.Message}", e));
            _connection.Abort();
            return;
        }
        lock (_gate)
        {
            if (_held is not { } held) return;
            // The broker has answered all that was in this buffer, so it is empty.
            _filling.Dispose();
            (_filling, _held) = (held.Frames, null);
            foreach (var pending in held.Pending) _pending.Enqueue(pending);
            if (_isSending) return;
            _isSending = true;
        }
        await SendAllAsync().ConfigureAwait(false);
    }

    /// <summary>The requests that wait for the renewal.</summary>
    private sealed class Held
    {
        public WireWriter Frames { get; } = new();

        public Queue<Pending> Pending { get; } = [];
    }

    private sealed class RenewalChannel(KafkaConnection connection) : ILoginChannel
    {
        public IPEndPoint Remote => connection.Remote;

        public Task<TResponse> Send<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request)
            where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
        {
            var pending = new Pending<TRequest, TResponse>(api, ILoginChannel.Version);
            connection.Enqueue(api, request, ILoginChannel.Version, pending, isOfLogin: true);
            return pending.Task;
        }
    }
}
