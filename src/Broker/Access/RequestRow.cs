using Reference.Broker.Connections;
using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Broker.Access.Needs;

namespace Reference.Broker.Access;

/// <summary>A row of the table of requests: one API's handler, and the rights that its requests need.</summary>
internal abstract class RequestRow(ApiKey key)
{
    public ApiKey Key => key;

    /// <summary>Whether the row says who may send the request. If not, nobody may while ACLs are on.</summary>
    public bool NamesRights { get; protected set; }

    public abstract ValueTask<Message?> Handle(Message request, Caller caller);

    /// <summary>Passes on what the sender may do, and answers the rest with errors.</summary>
    public abstract ValueTask<Message?> Guard(Message request, Rights rights);
}

/// <summary>The methods that build a row each add a check, and the checks run in that order.</summary>
internal sealed class RequestRow<TRequest, TResponse>(ApiKey key, Func<TRequest, Caller, ValueTask<Message?>> handler)
    : RequestRow(key) where TRequest : Message where TResponse : Message, new()
{
    private readonly List<Func<TRequest, Rights, Ruling>> _checks = [];
    private Func<TRequest, Rights, ValueTask<Message?>> _pass = (request, rights) => rights.Pass(request);

    /// <summary>Everybody may send the request, as far as the row's other checks allow.</summary>
    public RequestRow<TRequest, TResponse> Open()
    {
        NamesRights = true;
        return this;
    }

    /// <summary>The whole request needs an operation on the cluster.</summary>
    public RequestRow<TRequest, TResponse> OnCluster(AclOperation operation,
        Func<TRequest, ErrorCode, TResponse> refusal) =>
        Whole((_, rights) => rights.DemandOnCluster(operation), ResourceType.Cluster, refusal);

    /// <summary>The whole request needs an operation on the resource that it names.</summary>
    public RequestRow<TRequest, TResponse> On(ResourceType type, AclOperation operation, Func<TRequest, string> name,
        Func<TRequest, ErrorCode, TResponse> refusal) =>
        Whole((request, rights) => rights.Demand(operation, type, name(request)), type, refusal);

    /// <summary>Unless the condition holds, the whole request gets the error for this type of resource.</summary>
    public RequestRow<TRequest, TResponse> Whole(Func<TRequest, Rights, bool> isAllowed, ResourceType type,
        Func<TRequest, ErrorCode, TResponse> refusal) =>
        Add((request, rights) => isAllowed(request, rights) ? default : new(refusal(request, ErrorFor(type)), null));

    /// <summary>Each part of the request needs an operation on the resource that it names.</summary>
    public RequestRow<TRequest, TResponse> OnEach<TPart, TResult>(ResourceType type, AclOperation operation,
        FieldRef<TRequest, TPart[]> parts, Func<TPart, string> name, FieldRef<TResponse, TResult[]> results,
        Func<TPart, ErrorCode, TResult> refusal) =>
        Each(parts, (_, part, rights) => rights.Demand(operation, type, name(part)), results,
            (_, part) => refusal(part, ErrorFor(type)));

    /// <summary>Takes the forbidden parts out of the request before any handler sees them, so their errors can't depend
    /// on what exists.</summary>
    [Rule("SEC-ACL-6")]
    public RequestRow<TRequest, TResponse> Each<TPart, TResult>(FieldRef<TRequest, TPart[]> parts,
        Func<TRequest, TPart, Rights, bool> isAllowed, FieldRef<TResponse, TResult[]> results,
        Func<TRequest, TPart, TResult> refusal) => Add((request, rights) =>
    {
        var all = parts(request);
        List<TPart>? allowed = null;
        List<TResult>? refused = null;
        for (var at = 0; at < all.Length; at++)
        {
            if (isAllowed(request, all[at], rights))
            {
                allowed?.Add(all[at]);
                continue;
            }
            allowed ??= [.. all.Take(at)];
            (refused ??= []).Add(refusal(request, all[at]));
        }
        if (allowed is null) return default;
        parts(request) = [.. allowed];
        return new(allowed.Count == 0 ? new() : null, Appending(results, refused!));
    });

    /// <summary>Changes the response, mostly to remove what the sender may not see.</summary>
    public RequestRow<TRequest, TResponse> Showing(Action<TRequest, TResponse, Rights> amend) =>
        Add((request, rights) => new(null, response => amend(request, response, rights)));

    /// <summary>Hands the request to a function that knows its special cases, which passes it on itself.</summary>
    public RequestRow<TRequest, TResponse> By(Func<TRequest, Rights, Task<TResponse>> serve)
    {
        _pass = async (request, rights) => await serve(request, rights).ConfigureAwait(false);
        return Open();
    }

    /// <inheritdoc/>
    public override ValueTask<Message?> Handle(Message request, Caller caller) => handler((TRequest)request, caller);

    /// <inheritdoc/>
    public override ValueTask<Message?> Guard(Message request, Rights rights)
    {
        Action<TResponse>? amend = null;
        foreach (var check in _checks)
        {
            var ruling = check((TRequest)request, rights);
            amend += ruling.Amend;
            if (ruling.Answer is { } answer) return AmendAsync(request, new(answer), amend);
        }
        var response = _pass((TRequest)request, rights);
        return amend is null ? response : AmendAsync(request, response, amend);
    }

    private static Action<TResponse> Appending<T>(FieldRef<TResponse, T[]> results, List<T> more) =>
        response => results(response) = [.. results(response), .. more];

    private static async ValueTask<Message?> AmendAsync(
        Message request, ValueTask<Message?> pending, Action<TResponse>? amend)
    {
        var response = await pending.ConfigureAwait(false);
        if (request is ProduceRequest { Acks: 0 })
            throw new MalformedRequestException("the producer lacks a right. With acks=0, no response can say this");
        amend?.Invoke((TResponse)response!);
        return response;
    }

    private RequestRow<TRequest, TResponse> Add(Func<TRequest, Rights, Ruling> check)
    {
        _checks.Add(check);
        return Open();
    }

    /// <param name="Answer">The response, if nothing is left for the handler.</param>
    /// <param name="Amend">What to change in the response.</param>
    private readonly record struct Ruling(TResponse? Answer, Action<TResponse>? Amend);
}
