using Reference.Broker.Connections;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Testing;

/// <summary>The faults that wait for requests at any broker of a cluster, in the order in which the test made
/// them.</summary>
internal sealed class RequestFaults
{
    private readonly List<RequestFault> _waiting = [];

    public RequestFault Add(RequestFault fault)
    {
        lock (_waiting) _waiting.Add(fault);
        return fault;
    }

    /// <summary>Returns a handler that applies the faults to the requests of clients, and never to those of
    /// brokers.</summary>
    public IRequestHandler Around(IRequestHandler broker, Action<string> log) => new Handler(this, broker, log);

    /// <summary>Returns the fault that hits a request, and the response with its error if it has one.</summary>
    private (RequestFault Fault, Message? Refusal)? Take(Api api, Message request)
    {
        lock (_waiting)
        {
            if (_waiting.Count == 0 || request is ProduceRequest { Acks: 0 }) return null;
            if (_waiting.Find(f => (int)f.Request == (int)api.Key) is not { } fault) return null;

            // A fetch within a session doesn't name its partitions. Without it, the client sends one that does.
            if (fault.Error is not null && request is FetchRequest { SessionEpoch: > 0 })
                return (fault, new FetchResponse { Error = ErrorCode.FetchSessionIdNotFound });
            var refusal = fault.Error is { } error ? Refusals.Of(request, error) : null;
            if (fault.Error is not null && refusal is null) return null;
            fault.CountHit();
            if (fault.HasHappened) _waiting.Remove(fault);
            return (fault, refusal);
        }
    }

    private sealed class Handler(RequestFaults faults, IRequestHandler broker, Action<string> log) : IRequestHandler
    {
        public ValueTask<Message?> Handle(Api api, Message request, Caller caller)
        {
            var hit = caller.Listener != ServerSettings.PeerListener ? faults.Take(api, request) : null;
            if (hit is not var (fault, refusal)) return broker.Handle(api, request, caller);
            var what = refusal is null ? "loses the response to" : $"answers with {fault.Error} to";
            log($"{what} {api.Key} of client {caller.ClientId}");
            if (refusal is MetadataResponse metadata) return WithBrokersAsync(metadata.Topics, caller);
            return refusal is null ? LoseAsync(broker.Handle(api, request, caller)) : new(refusal);
        }

        /// <summary>Clients ignore metadata without brokers, so the errors go into a real response.</summary>
        private async ValueTask<Message?> WithBrokersAsync(MetadataTopic[] topics, Caller caller)
        {
            var response = await broker.Handle(Apis.Metadata, new MetadataRequest(), caller).ConfigureAwait(false);
            ((MetadataResponse)response!).Topics = topics;
            return response;
        }

        /// <summary>Lets the request take effect. A cancelled response then makes the broker close the
        /// connection.</summary>
        private static async ValueTask<Message?> LoseAsync(ValueTask<Message?> response)
        {
            (await response.ConfigureAwait(false))?.Dispose();
            throw new OperationCanceledException();
        }
    }
}
