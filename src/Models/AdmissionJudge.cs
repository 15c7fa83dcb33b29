using System.Numerics;
using System.Text;
using Reference.Replication;
using Reference.Replication.Controllers;
using static Reference.Models.Compiled.Admission.Action;
using static Reference.Models.Compiled.Admission.Decision;
using M = Reference.Models.Compiled.Admission;

namespace Reference.Models;

/// <summary>Checks steps against the model in spec/proofs/Admission.dfy: how a broker registers in ZooKeeper, which
/// controller requests it accepts, and what the controller concludes from a registration.</summary>
internal static class AdmissionJudge
{
    private const int None = -1, Tails = 0;

    private static readonly Dafny.ISet<BigInteger> NoLosses = Dafny.Set<BigInteger>.Empty;

    public static Refusal? OfRegistrar(RegistrarState was, Input input, Step<RegistrarState, Effect> step)
    {
        var heard = input switch
        {
            Connected m when step.Ignored is null => create_Connect(m.Session),
            Wrote { Error: MetadataError.None } m when was.Phase == RegistrarPhase.Registering =>
                create_Registered(m.Zxid),
            Found { Entries: [_, { Node: { } own }] } when step.State.Phase == RegistrarPhase.Registered =>
                create_Adopt(ViewOf(own)),
            _ => null,
        };
        var done = step.Effects.SelectMany(effect => effect switch
        {
            Write write => write.Operations.Select(o => (o as CreateEntry)?.Value ?? (o as SetEntry)?.Value)
                .OfType<BrokerRegistration>().Select(r => create_Register(LossesOf(r.TailKept, r.Lost))),
            MarkTailKept => [create_Forget(Tails)],
            Registered e => [create_Become(ViewOf(step.State with { Epoch = e.Epoch }))],
            _ => [],
        });
        return Judge(ViewOf(was), "its registration", [heard, .. done, create_Become(ViewOf(step.State))]);
    }

    public static Refusal? OfFence(ControllerSeen was, FenceCheck input, Step<ControllerSeen, ErrorCode> step)
    {
        var (request, correlation, mine, granted) = input;
        var obeyed = step.Effects is [ErrorCode.None] ? create_Obey(ViewOf(request, correlation), granted) : null;
        return Judge(After(was), "its answer", [obeyed, create_Become(After(step.State))]);

        M._IBroker After(ControllerSeen seen) =>
            M.Broker.create(None, mine.Value, NoLosses, M.Serial.create(seen.ControllerEpoch, seen.Correlation));
    }

    public static Refusal? OfController(ControllerState was, Input input, Step<ControllerState, Effect> step)
    {
        Refusal? refusal = null;
        var brokers = step.State.Brokers;
        if (!ReferenceEquals(brokers, was.Brokers))
            foreach (var (id, now) in brokers)
                Take(id, Heard(was, input, id) ?? ViewOf(was.Brokers.GetValueOrDefault(id)),
                    create_Believe(now.Epoch.Value, ViewOf(now).dtor_losses));
        foreach (var effect in step.Effects)
            if (effect is Send send) Decide(send.To, create_Send(ViewOf(send.Request, correlation: 0)));
            else if (effect is Write write)
                foreach (var operation in write.Operations)
                    if (operation is SetEntry { Value: BrokerRegistration cleared })
                        Decide(new(operation.Key.Number), create_Clear(cleared.ClearedFor.Value));
        return refusal;

        void Decide(BrokerId id, M._IDecision decision) => Take(id, ViewOf(brokers.GetValueOrDefault(id)), decision);

        void Take(BrokerId id, M._IRegistration known, M._IDecision decision)
        {
            if (M.__default.JudgeController(known, decision) is { is_Allowed: false } guard)
                refusal ??= Guards.Describe(guard) with { What = $"a decision about broker {id}" };
        }
    }

    private static M._IRegistration? Heard(ControllerState s, Input input, BrokerId id) => input switch
    {
        Found m => m.Entries.LastOrDefault(e => e.Key == MetadataKey.Broker(id)) is { Node: { } n } ? ViewOf(n) : null,
        Wrote { Error: MetadataError.None } when s.Writes is [ClearLossReport m, ..] && m.Broker == id =>
            M.Registration.create(m.Epoch.Value, None, NoLosses, None),
        _ => null,
    };

    private static Refusal? Judge(M._IBroker broker, string what, ReadOnlySpan<M._IAction?> actions)
    {
        foreach (var action in actions)
        {
            if (action is null) continue;
            if (M.__default.Judge(broker, action) is { is_Allowed: false } guard)
                return Guards.Describe(guard) with { What = what };
            broker = M.__default.After(broker, action);
        }
        return null;
    }

    private static M._IBroker ViewOf(RegistrarState s) => M.Broker.create(
        s.Session == 0 ? None : s.Session, s.Epoch.Value, LossesOf(s.TailKept, s.Lost), M.Serial.Default());

    private static M._IRequest ViewOf(ControllerRequest m, int correlation) =>
        M.Request.create(M.Serial.create(m.ControllerEpoch, correlation), m.BrokerEpoch.Value, m is LeaderAndIsr);

    private static M._IRegistration ViewOf(MetadataNode node)
    {
        var value = (BrokerRegistration)node.Value;
        return M.Registration.create(
            node.Czxid, node.Owner, LossesOf(value.TailKept, value.Lost), value.ClearedFor.Value);
    }

    private static M._IRegistration ViewOf(RegisteredBroker? b) => M.Registration.create(b?.Epoch.Value ?? None, None,
        LossesOf(b?.Registration.TailKept ?? false, b?.Registration.Lost ?? LostLogs.None), None);

    /// <summary>Converts what a broker may have lost into a set of numbers for the model. A partition's number is its
    /// name in UTF-8, read as an integer, and <see cref="Tails"/> stands for the unflushed ends of all logs.</summary>
    private static Dafny.ISet<BigInteger> LossesOf(bool tailKept, LostLogs lost) => tailKept && lost.IsNone ? NoLosses
        : Dafny.Set<BigInteger>.FromCollection(lost.Partitions
            .Select(id => new BigInteger(Encoding.UTF8.GetBytes($"{id}"))).Concat(tailKept ? [] : [Tails]));
}
