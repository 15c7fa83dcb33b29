using System.Globalization;
using Reference.Broker.Cluster;
using Reference.Replication.Quotas;
using Reference.Wire.Messages;
using Reference.Wire.Protocol;
using static Reference.Replication.Controllers.TopicConfigs;
using static Reference.Wire.Messages.QuotaEntityPart;

namespace Reference.Broker.Quotas;

/// <summary>Serves DescribeClientQuotas and AlterClientQuotas.</summary>
internal sealed class QuotaRequests(BrokerCluster cluster, QuotaAccounts accounts)
{
    private const int MaxNameLength = 1000;

    public async Task<DescribeClientQuotasResponse> DescribeAsync(DescribeClientQuotasRequest request)
    {
        if (Refuse(request.Components) is var (error, why)) return new() { Error = error, ErrorMessage = why };

        // A client that has changed a quota through another broker expects to see it.
        var isNarrow = request.Components.Any(component => component.MatchType != QuotaComponent.Any);
        await (isNarrow ? cluster.CatchUpWithSettingsAsync() : cluster.Entities.RefreshAsync()).ConfigureAwait(false);
        var entries =
            from rate in CandidatesFor(request)
            group rate by rate.Key.Entity into rates
            let parts = PartsOf(rates.Key)
            where request.Components.All(component => parts.Any(part => Matches(component, part)))
            where !request.Strict || parts.Length == request.Components.Length
            orderby StoredQuotas.PathOf(rates.Key)
            select new DescribedQuotas
            {
                Entity = parts,
                Values = [.. rates.OrderBy(rate => rate.Key.Kind)
                    .Select(r => new QuotaValue { Key = StoredQuotas.Keys[(int)r.Key.Kind], Value = r.Value })],
            };
        return new() { Entries = [.. entries] };
    }

    /// <summary>A request for one user or client costs the same however many others have quotas.</summary>
    private IEnumerable<KeyValuePair<(QuotaEntity Entity, QuotaKind Kind), double>> CandidatesFor(
        DescribeClientQuotasRequest request)
    {
        var rates = accounts.Table.Rates;
        if (!request.Strict || request.Components.Any(c => c.MatchType != QuotaComponent.Exact || c.EntityType == Ip))
            return rates;
        var entity = EntityOf([.. request.Components
            .Select(c => new QuotaEntityPart { EntityType = c.EntityType, EntityName = c.Match })]);
        return StoredQuotas.KeysOf(entity).Where(rates.ContainsKey).Select(key => KeyValuePair.Create(key, rates[key]));
    }

    private static bool Matches(QuotaComponent component, QuotaEntityPart part) =>
        component.EntityType == part.EntityType && component.MatchType switch
        {
            QuotaComponent.Exact => part.EntityName
                == (part.EntityType == Ip ? StoredQuotas.AddressIn(component.Match!) ?? "" : component.Match),
            QuotaComponent.Default => part.EntityName is null,
            _ => true,
        };

    private static (ErrorCode, string)? Refuse(QuotaComponent[] components)
    {
        if (components.FirstOrDefault(c => c.EntityType is not (User or ClientId or Ip or "")) is { } unknown)
            return (ErrorCode.UnsupportedVersion, UnknownType(unknown.EntityType));
        if (components.Any(c => c is not ({ MatchType: QuotaComponent.Exact, Match: not null }
            or { MatchType: QuotaComponent.Default or QuotaComponent.Any, Match: null })))
            return (ErrorCode.InvalidRequest, "A component matches either a name, the default entry or any entry.");
        var why = RefuseTypes([.. components.Select(c => c.EntityType)]);
        return why is null ? null : (ErrorCode.InvalidRequest, why);
    }

    public async Task<AlterClientQuotasResponse> AlterAsync(AlterClientQuotasRequest request)
    {
        var whys = Array.ConvertAll(request.Entries, e => Refuse(e.Entity) ?? Refuse(e.Ops, EntityOf(e.Entity)));
        var valid = request.Entries.Index().Where(e => whys[e.Index] is null).ToLookup(e => EntityOf(e.Item.Entity));
        foreach (var (i, _) in valid.Where(entity => entity.Count() > 1).SelectMany(entity => entity))
            whys[i] = "Each entity may occur only once.";
        var edits = valid.Where(entity => entity.Count() == 1 && !request.ValidateOnly)
            .ToDictionary(entity => entity.Key, entity => new ConfigEdit(StoredQuotas.PathOf(entity.Key),
                // A user's znode also holds passwords, which no quota's removal may touch.
                config => entity.Single().Item.Ops.Where(op => StoredQuotas.KindOf(op.Key) is not null)
                    .Aggregate(config, (c, op) => op.Remove ? c.Remove(op.Key) : c.SetItem(op.Key, Spell(op)))));
        await cluster.AlterSettingsAsync(edits.Values).ConfigureAwait(false);
        return new() { Entries = [.. request.Entries.Zip(whys, ResultOf)] };

        QuotaAlterationResult ResultOf(QuotaAlteration entry, string? invalid)
        {
            var (error, why) = invalid is not null ? (ErrorCode.InvalidRequest, invalid)
                : edits.GetValueOrDefault(EntityOf(entry.Entity))?.Refusal is { } e
                    ? (ErrorCode.UnknownServerError, $"The quotas can't be stored: {EnsembleTroubles.Explain(e)}.")
                    : (ErrorCode.None, null);
            return new() { Error = error, ErrorMessage = why, Entity = entry.Entity };
        }
    }

    private static string? Refuse(QuotaEntityPart[] entity)
    {
        if (entity.Length == 0) return "The entity is empty. Name a user, a client-id or an ip.";
        if (RefuseTypes([.. entity.Select(part => part.EntityType)]) is { } why) return why;
        foreach (var part in entity)
        {
            if (part.EntityName is not { } name) continue;
            if (!EntityNames.CanBeStored(name) || name.Length > MaxNameLength)
                return $"The name of a {part.EntityType} has 1 to {MaxNameLength} characters, and isn't . or ..";
            if (part.EntityType == Ip && StoredQuotas.AddressIn(name) is null)
                return $"{Cut(name)} is not a valid IP address. Quotas don't apply to host names.";
        }
        return null;
    }

    private static string? RefuseTypes(string[] types) =>
        types.FirstOrDefault(type => type is not (User or ClientId or Ip)) is { } unknown ? UnknownType(unknown)
        : types.Distinct().Count() < types.Length ? "Each type of entity may occur only once."
        : types.Contains(Ip) && types.Length > 1 ? "An ip can't be combined with a user or a client-id."
        : null;

    private static string UnknownType(string type) =>
        $"There is no type of entity '{Cut(type)}'. The types are {User}, {ClientId} and {Ip}.";

    private static string? Refuse(QuotaOperation[] operations, QuotaEntity entity)
    {
        var allowed = StoredQuotas.Keys.Where(key => StoredQuotas.Fits(entity, StoredQuotas.KindOf(key)!.Value));
        foreach (var op in operations.Where(op => !op.Remove))
        {
            if (!allowed.Contains(op.Key))
                return $"Invalid configuration key {Cut(op.Key)}. This entity has {string.Join(", ", allowed)}.";
            var most = entity.Address == QuotaName.None ? long.MaxValue : int.MaxValue;
            if (!(op.Value > 0 && op.Value <= most))
                return $"The quota {op.Key} must be greater than 0, and at most {most}.";
            if (StoredQuotas.IsWhole(StoredQuotas.KindOf(op.Key)!.Value) && !double.IsInteger(op.Value))
                return $"The quota {op.Key} must be a whole number.";
        }
        return operations.DistinctBy(op => op.Key).Count() < operations.Length ? "Each key may occur only once." : null;
    }

    private static string Spell(QuotaOperation op) => StoredQuotas.IsWhole(StoredQuotas.KindOf(op.Key)!.Value)
        ? ((long)op.Value).ToString(CultureInfo.InvariantCulture)
        : op.Value.ToString(CultureInfo.InvariantCulture);

    private static QuotaEntity EntityOf(QuotaEntityPart[] parts)
    {
        return new(Of(User), Of(ClientId), Of(Ip));

        QuotaName Of(string type) => parts.FirstOrDefault(part => part.EntityType == type) switch
        {
            null => QuotaName.None,
            { EntityName: { } name } => QuotaName.Of(type == Ip ? StoredQuotas.AddressIn(name)! : name),
            _ => QuotaName.Default,
        };
    }

    private static QuotaEntityPart[] PartsOf(QuotaEntity entity) =>
    [
        .. from part in (ImmutableArray<(string Type, QuotaName Of)>)
               [(User, entity.User), (ClientId, entity.Client), (Ip, entity.Address)]
           where part.Of != QuotaName.None
           select new QuotaEntityPart { EntityType = part.Type, EntityName = part.Of.Name },
    ];
}
