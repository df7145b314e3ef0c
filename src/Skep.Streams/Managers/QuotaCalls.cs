using Skep.Kafka;
using Skep.Streams.Access;
using Skep.Streams.Metadata;
using Skep.V1;

namespace Skep.Streams.Managers;

/// <summary>Handles Kafka's requests about client quotas on the leading manager.</summary>
internal sealed class QuotaCalls(
    Func<StreamsMetadata> metadata, Func<StreamsCommand, CancellationToken, Task<Outcome>> propose, AccessGuard guard)
{
    private const string User = "user", ClientId = "client-id";
    private const sbyte MatchName = 0, MatchDefault = 1, MatchAny = 2;
    private const int MaxNameLength = 249;
    private const string Denied =
        "this needs permission for the cluster's settings: grant it with swarmctl streams allow USER administer '*'";

    /// <summary>Handles a request; null if it belongs to another API.</summary>
    public async Task<ReadOnlyMemory<byte>?> HandleAsync(KafkaCall call)
    {
        IKafkaStructure? response = call.ApiKey switch
        {
            ApiKeys.DescribeClientQuotas => Describe(Call.CallerOf(call), Call.Read<DescribeClientQuotasRequest>(call)),
            ApiKeys.AlterClientQuotas => await AlterAsync(Call.CallerOf(call), Call.Read<AlterClientQuotasRequest>(call)),
            _ => null,
        };
        return response is null ? default(ReadOnlyMemory<byte>?) : Call.Write(response, (short)call.ApiVersion);
    }

    private static IEnumerable<(string Type, string Name)> PartsOf(QuotaEntity entity) =>
        from part in ((string Type, string? Name)[])[(User, entity.User), (ClientId, entity.ClientId)]
        where part.Name is not null
        select (part.Type, part.Name);

    private static bool Matches(QuotaEntity entity, DescribeClientQuotasRequest request)
    {
        var parts = PartsOf(entity).ToDictionary();
        bool IsMatch(QuotaFilter filter) => parts.TryGetValue(filter.EntityType, out string? name) && filter.MatchType switch
        {
            MatchName => name.Length > 0 && name == filter.Match,
            MatchDefault => name == QuotaEntity.Default,
            _ => true,
        };
        return request.Components.All(IsMatch) && (!request.Strict || parts.Count == request.Components.Length);
    }

    private static string? Refusal(QuotaChange entry)
    {
        if (entry.Entity.Length == 0 || entry.Entity.Any(static part => part.EntityType is not (User or ClientId))
            || entry.Entity.DistinctBy(static part => part.EntityType).Count() < entry.Entity.Length)
        {
            return $"expected a quota for a {User}, a {ClientId} or both";
        }

        if (entry.Entity.Any(static part => part.EntityName is { Length: 0 or > MaxNameLength }))
        {
            return $"expected a name of 1 to {MaxNameLength} characters";
        }

        if (entry.Ops.Any(static op => op.Key is not (ClientQuotas.ProducerRate or ClientQuotas.ConsumerRate))
            || entry.Ops.DistinctBy(static op => op.Key).Count() < entry.Ops.Length)
        {
            return $"expected {ClientQuotas.ProducerRate} or {ClientQuotas.ConsumerRate}, each once: Skep has no other quotas";
        }

        return entry.Ops.All(static op => op.Remove || (op.Value is >= 1 and <= long.MaxValue && double.IsInteger(op.Value)))
            ? null
            : "expected a whole number of bytes per second, of at least 1";
    }

    private static ClientQuota ToCommand(QuotaChange entry)
    {
        var change = new ClientQuota { Rates = { entry.Ops.ToDictionary(static op => op.Key, static op => op.Remove ? 0 : op.Value) } };
        foreach (QuotaChangeEntity part in entry.Entity)
        {
            if (part.EntityType == User)
            {
                change.User = part.EntityName ?? QuotaEntity.Default;
            }
            else
            {
                change.ClientId = part.EntityName ?? QuotaEntity.Default;
            }
        }

        return change;
    }

    private DescribeClientQuotasResponse Describe(Caller caller, DescribeClientQuotasRequest request)
    {
        if (!guard.May(caller, StreamsOperation.DescribeConfigs, StreamsResource.Cluster, Acl.ClusterName))
        {
            return new() { ErrorCode = KafkaError.ClusterAuthorizationFailed, ErrorMessage = Denied };
        }

        if (request.Components.Any(static filter => filter.MatchType is not (MatchName or MatchDefault or MatchAny)))
        {
            return new() { ErrorCode = KafkaError.InvalidRequest, ErrorMessage = "expected the match type 0, 1 or 2" };
        }

        IEnumerable<DescribedQuota> entries =
            from quota in metadata().Quotas.ByEntity
            where Matches(quota.Key, request)
            select new DescribedQuota
            {
                Entity = [.. PartsOf(quota.Key).Select(static part => new DescribedQuotaEntity
                {
                    EntityType = part.Type,
                    EntityName = part.Name == QuotaEntity.Default ? null : part.Name,
                })],
                Values = [.. quota.Value.Rates.Select(static rate => new QuotaValue { Key = rate.Key, Value = rate.Value })],
            };
        return new() { Entries = [.. entries] };
    }

    private async Task<AlterClientQuotasResponse> AlterAsync(Caller caller, AlterClientQuotasRequest request)
    {
        List<AlteredQuota> results = [];
        foreach (QuotaChange entry in request.Entries)
        {
            Outcome outcome = await AlterAsync(caller, entry, request.ValidateOnly);
            results.Add(new()
            {
                ErrorCode = outcome.Error,
                ErrorMessage = outcome.Message,
                Entity =
                    [.. entry.Entity.Select(static e => new AlteredQuotaEntity { EntityType = e.EntityType, EntityName = e.EntityName })],
            });
        }

        return new() { Entries = [.. results] };
    }

    private async Task<Outcome> AlterAsync(Caller caller, QuotaChange entry, bool validateOnly)
    {
        if (!guard.May(caller, StreamsOperation.AlterConfigs, StreamsResource.Cluster, Acl.ClusterName))
        {
            return new(KafkaError.ClusterAuthorizationFailed, Denied);
        }

        if ((Refusal(entry) ?? StreamsLevel.WhyBelowFourth(metadata(), "a quota")) is { } refusal)
        {
            return new(KafkaError.InvalidRequest, refusal);
        }

        return validateOnly ? default : await propose(new StreamsCommand { Quota = ToCommand(entry) }, default);
    }
}
