using System.Reflection;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;

namespace Reference.Deterministic.Visitors;

/// <summary>Sends every version of every request that brokers offer, with any values, to any broker.</summary>
internal sealed class KafkaFuzzer(Visit visit) : Visitor(visit)
{
    private const int PatienceMs = 1000;

    private static readonly MethodInfo SendOne =
        typeof(KafkaFuzzer).GetMethod(nameof(Send), BindingFlags.NonPublic | BindingFlags.Instance)!;

    private readonly OddRequests _requests = new(visit.Random, () => visit.Access.Clock.WallMs);

    protected override async Task StepAsync()
    {
        // Requests with few versions get their share, and topics get enough records to roll and be cleaned.
        var api = OneIn(4) ? Apis.Produce : OneIn(2) ? Any(Apis.All) : Any(OfferedRequests.Versions).Api;
        if (OneIn(20)) await Cluster.RefreshAsync(null);
        var broker = Any(Cluster.Controller, Cluster.LeaderOf($"{OddRequests.Prefix}-0", 0), -1);
        await (Task)SendOne.MakeGenericMethod(api.GetType().GetGenericArguments())
            .Invoke(this, [api, broker < 0 ? Any(1, 2, 3) : broker])!;
    }

    private async Task Send<TRequest, TResponse>(Api<TRequest, TResponse> api, int broker)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        var (version, request) = ((short)Random.Next(api.First, api.Last + 1), _requests.Make(new TRequest()));
        if (!CanWrite(api, request, version)) return;
        // An impatient client hangs up in the middle of its request.
        using var response = await AskIn(version, broker, api, request, OneIn(20) ? 1 : PatienceMs);
        _requests.Hear(response);
        Successes++;
    }

    /// <summary>Old versions have no way to say null in some fields.</summary>
    private static bool CanWrite<TRequest, TResponse>(Api<TRequest, TResponse> api, TRequest request, short version)
        where TRequest : Message, IMessage<TRequest>, new() where TResponse : Message, IMessage<TResponse>, new()
    {
        using var writer = new WireWriter();
        try
        {
            api.WriteRequest(writer, request, version);
            return true;
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            return false;
        }
    }
}
