using Reference.Broker.Cluster;
using Reference.Broker.Connections;
using Reference.Replication.Quotas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Broker.Quotas;

/// <summary>Charges clients for the partitions that they create and delete (KIP-599).</summary>
/// <remarks>It must see only what the caller has the right to do, or its answers would tell which topics
/// exist.</remarks>
internal sealed class MutationGate(IRequestHandler inner, QuotaAccounts accounts, BrokerCluster cluster)
    : IRequestHandler
{
    private const string Why = "The throttling quota has been exceeded. Wait, or raise controller_mutation_rate.";
    private const ErrorCode Exceeded = ErrorCode.ThrottlingQuotaExceeded;
    private const int MaxAskingWaitMs = 1000;

    /// <inheritdoc/>
    public ValueTask<Message?> Handle(Api api, Message request, Caller caller) =>
        request is CreateTopicsRequest { ValidateOnly: false } or CreatePartitionsRequest { ValidateOnly: false }
            or DeleteTopicsRequest or MetadataRequest
        && accounts.QuotaOf(QuotaKind.Mutations, caller) is { } quota && !cluster.IsCreator(caller.ClientId)
            ? request is MetadataRequest
                ? MeterAskingAsync(api, request, caller, quota)
                : MeterAsync(api, request, caller, quota)
            : inner.Handle(api, request, caller);

    /// <summary>A client in debt gets no topic by asking for it. Its wait is short, because its connection also serves
    /// the topics that exist.</summary>
    [Rule("SEC-QUOTA-5")]
    private async ValueTask<Message?> MeterAskingAsync(Api api, Message request, Caller caller, Quota quota)
    {
        var waitMs = 0;
        var response = await inner.Handle(api, request, caller with { TryCharge = TryCharge }).ConfigureAwait(false);
        api.Throttle(response!, accounts.Pause(QuotaKind.Mutations, quota, caller, Math.Min(waitMs, MaxAskingWaitMs)));
        return response;

        bool TryCharge(int partitions)
        {
            if (partitions > 0 && (waitMs = accounts.Charge(QuotaKind.Mutations, quota, 0)) > 0) return false;
            accounts.Charge(QuotaKind.Mutations, quota, partitions);
            return true;
        }
    }

    [Rule("SEC-QUOTA-5")]
    private async ValueTask<Message?> MeterAsync(Api api, Message request, Caller caller, Quota quota)
    {
        var canRefuse = caller.Version >= request switch { CreateTopicsRequest => 6, DeleteTopicsRequest => 5, _ => 3 };
        var bill = new Bill(accounts, quota, canRefuse);
        var response = request switch
        {
            CreateTopicsRequest r => await CreateAsync(r, bill, Ask).ConfigureAwait(false),
            CreatePartitionsRequest r => await GrowAsync(r, bill, Ask).ConfigureAwait(false),
            _ => await DeleteAsync((DeleteTopicsRequest)request, bill, Ask).ConfigureAwait(false),
        };

        // A client that can be refused needn't wait until it is.
        if (bill.HasRefused || !canRefuse)
            api.Throttle(response,
                accounts.Pause(QuotaKind.Mutations, quota, caller, accounts.Charge(QuotaKind.Mutations, quota, 0)));
        return response;

        async Task<Message> Ask() => (await inner.Handle(api, request, caller).ConfigureAwait(false))!;
    }

    private async Task<Message> CreateAsync(CreateTopicsRequest request, Bill bill, Func<Task<Message>> ask)
    {
        (request.Topics, var refused) = bill.Admit(request.Topics, topic => (topic.Name,
            cluster.View.Topics.ContainsKey(topic.Name) ? 0
            : topic.Assignments.Length > 0 ? topic.Assignments.Length
            : topic.PartitionCount == -1 ? cluster.Settings.NumPartitions
            : topic.PartitionCount));
        var response = (CreateTopicsResponse)await ask().ConfigureAwait(false);
        foreach (var result in response.Topics) bill.Settle(result.Name, result.Error);
        var errors =
            refused.Select(t => new CreatableTopicResult { Name = t.Name, Error = Exceeded, ErrorMessage = Why });
        response.Topics = [.. response.Topics, .. errors];
        return response;
    }

    private async Task<Message> GrowAsync(CreatePartitionsRequest request, Bill bill, Func<Task<Message>> ask)
    {
        (request.Topics, var refused) = bill.Admit(request.Topics,
            topic => (topic.Name, SizeOf(topic.Name) is > 0 and var size ? (long)topic.Count - size : 0));
        var response = (CreatePartitionsResponse)await ask().ConfigureAwait(false);
        foreach (var result in response.Results) bill.Settle(result.Name, result.Error);
        var errors =
            refused.Select(t => new CreatePartitionsResult { Name = t.Name, Error = Exceeded, ErrorMessage = Why });
        response.Results = [.. response.Results, .. errors];
        return response;
    }

    private async Task<Message> DeleteAsync(DeleteTopicsRequest request, Bill bill, Func<Task<Message>> ask)
    {
        var view = cluster.View;
        (request.Names, var names) = bill.Admit(request.Names, name => (name, SizeOf(name)));
        (request.Topics, var topics) = bill.Admit(request.Topics, topic => (NameOf(topic), SizeOf(NameOf(topic))));
        var response = (DeleteTopicsResponse)await ask().ConfigureAwait(false);
        foreach (var result in response.Topics) bill.Settle(result.Name ?? "", result.Error);
        var errors = names.Select(name => new DeletableTopic { Name = name }).Concat(topics).Select(t =>
            new DeletableTopicResult { Name = NameOf(t), TopicId = t.TopicId, Error = Exceeded, ErrorMessage = Why });
        response.Topics = [.. response.Topics, .. errors];
        return response;

        string NameOf(DeletableTopic topic) => topic.Name ?? view.NameOf(topic.TopicId) ?? "";
    }

    private int SizeOf(string topic) => cluster.View.Topics.GetValueOrDefault(topic)?.Count ?? 0;

    /// <summary>The charges of one request. They are made in advance, so that requests at the same time see each
    /// other.</summary>
    private sealed class Bill(QuotaAccounts accounts, Quota quota, bool canRefuse)
    {
        private readonly Dictionary<string, long> _charged = [];

        public bool HasRefused { get; private set; }

        public (T[] Admitted, List<T> Refused) Admit<T>(T[] items, Func<T, (string Topic, long Partitions)> costOf)
        {
            List<T> admitted = [], refused = [];
            foreach (var item in items)
                (TryCharge(costOf(item)) ? admitted : refused).Add(item);
            HasRefused |= refused.Count > 0;
            return ([.. admitted], refused);
        }

        /// <summary>Gives back the charge for what has failed. After a timeout, the controller still goes on.</summary>
        public void Settle(string topic, ErrorCode error)
        {
            if (error is not (ErrorCode.None or ErrorCode.RequestTimedOut) && _charged.Remove(topic, out var cost))
                accounts.Charge(QuotaKind.Mutations, quota, -cost);
        }

        private bool TryCharge((string Topic, long Partitions) cost)
        {
            if (cost.Partitions <= 0 || _charged.ContainsKey(cost.Topic)) return true;
            if (canRefuse && accounts.Charge(QuotaKind.Mutations, quota, 0) > 0) return false;
            accounts.Charge(QuotaKind.Mutations, quota, _charged[cost.Topic] = cost.Partitions);
            return true;
        }
    }
}
