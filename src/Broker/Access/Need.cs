using Reference.Replication.Access;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Access;

/// <summary>A row of <see cref="Needs"/>: the rights that one kind of request needs.</summary>
internal abstract class Need(ApiKey key)
{
    public ApiKey Key => key;

    /// <summary>Passes on what the sender may do, and answers the rest with errors.</summary>
    public abstract ValueTask<Message?> Serve(Message request, Rights rights);

    public static ErrorCode ErrorFor(ResourceType type) => type switch
    {
        ResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
        ResourceType.Group => ErrorCode.GroupAuthorizationFailed,
        ResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };
}

/// <summary>The methods that build a row each add a check, and the checks run in that order.</summary>
internal sealed class Need<TRequest, TResponse>(ApiKey key) : Need(key)
    where TRequest : Message where TResponse : Message, new()
{
    private readonly List<Func<TRequest, Rights, Ruling>> _checks = [];
    private Func<TRequest, Rights, ValueTask<Message?>> _pass = (request, rights) => rights.Pass(request);

    /// <summary>The whole request needs an operation on the cluster.</summary>
    public Need<TRequest, TResponse> OnCluster(AclOperation operation, Func<TRequest, ErrorCode, TResponse> refusal) =>
        Whole((_, rights) => rights.DemandOnCluster(operation), ResourceType.Cluster, refusal);

    /// <summary>The whole request needs an operation on the resource that it names.</summary>
    public Need<TRequest, TResponse> On(ResourceType type, AclOperation operation, Func<TRequest, string> name,
        Func<TRequest, ErrorCode, TResponse> refusal) =>
        Whole((request, rights) => rights.Demand(operation, type, name(request)), type, refusal);

    /// <summary>Unless the condition holds, the whole request gets the error for this type of resource.</summary>
    public Need<TRequest, TResponse> Whole(Func<TRequest, Rights, bool> isAllowed, ResourceType type,
        Func<TRequest, ErrorCode, TResponse> refusal) =>
        Add((request, rights) => isAllowed(request, rights) ? default : new(refusal(request, ErrorFor(type)), null));

    /// <summary>Each part of the request needs an operation on the resource that it names.</summary>
    public Need<TRequest, TResponse> OnEach<TPart, TResult>(ResourceType type, AclOperation operation,
        FieldRef<TRequest, TPart[]> parts, Func<TPart, string> name, FieldRef<TResponse, TResult[]> results,
        Func<TPart, ErrorCode, TResult> refusal) =>
        Each(parts, (_, part, rights) => rights.Demand(operation, type, name(part)), results,
            (_, part) => refusal(part, ErrorFor(type)));

    /// <summary>Takes the forbidden parts out of the request before any handler sees them, so their errors can't depend
    /// on what exists.</summary>
    [Rule("SEC-ACL-6")]
    public Need<TRequest, TResponse> Each<TPart, TResult>(FieldRef<TRequest, TPart[]> parts,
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
    public Need<TRequest, TResponse> Showing(Action<TRequest, TResponse, Rights> amend) =>
        Add((request, rights) => new(null, response => amend(request, response, rights)));

    /// <summary>Hands the request to a function that knows its special cases, which passes it on itself.</summary>
    public Need<TRequest, TResponse> By(Func<TRequest, Rights, Task<TResponse>> serve)
    {
        _pass = async (request, rights) => await serve(request, rights).ConfigureAwait(false);
        return this;
    }

    /// <inheritdoc/>
    public override ValueTask<Message?> Serve(Message request, Rights rights)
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

    private Need<TRequest, TResponse> Add(Func<TRequest, Rights, Ruling> check)
    {
        _checks.Add(check);
        return this;
    }

    /// <param name="Answer">The response, if nothing is left for the handler.</param>
    /// <param name="Amend">What to change in the response.</param>
    private readonly record struct Ruling(TResponse? Answer, Action<TResponse>? Amend);
}
