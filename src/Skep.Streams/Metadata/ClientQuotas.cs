using System.Collections.Immutable;
using Skep.Kafka;
using Skep.V1;

namespace Skep.Streams.Metadata;

/// <summary>Whom a quota is for. Null leaves a part out, and <see cref="Default"/> stands for each name without its own quota.</summary>
internal readonly record struct QuotaEntity(string? User, string? ClientId)
{
    public const string Default = "";

    public static QuotaEntity Of(ClientQuota quota) => new(quota.HasUser ? quota.User : null, quota.HasClientId ? quota.ClientId : null);
}

/// <summary>The limits on the bytes per second of clients, by Kafka's rules. Immutable.</summary>
internal sealed record ClientQuotas(ImmutableDictionary<QuotaEntity, ClientQuota> ByEntity)
{
    public const string ProducerRate = "producer_byte_rate", ConsumerRate = "consumer_byte_rate";
    public const int MaxEntities = 10_000;

    /// <summary>Kafka's name for the user of a client that has not logged in.</summary>
    public const string Anonymous = "ANONYMOUS";

    public static ClientQuotas None { get; } = new(ImmutableDictionary<QuotaEntity, ClientQuota>.Empty);

    /// <summary>Applies a command, in which a rate of 0 removes that quota.</summary>
    public Outcome Change(ClientQuota change, StreamsRecords changes)
    {
        ClientQuota? before = ByEntity.GetValueOrDefault(QuotaEntity.Of(change));
        ClientQuota after = change.Clone();
        after.Rates.Clear();
        after.Rates.Add(change.Rates.UnionBy(before?.Rates ?? [], static r => r.Key).Where(static r => r.Value > 0).ToDictionary());
        if (before is null && after.Rates.Count > 0 && ByEntity.Count >= MaxEntities)
        {
            return new(KafkaError.PolicyViolation, $"the cluster has {MaxEntities} quotas: remove some, or set a default instead");
        }

        changes.Records.Add(new StreamsRecord { Quota = after });
        return default;
    }

    public ClientQuotas With(ClientQuota quota) =>
        new(quota.Rates.Count == 0 ? ByEntity.Remove(QuotaEntity.Of(quota)) : ByEntity.SetItem(QuotaEntity.Of(quota), quota));

    /// <summary>The most specific quota of a client, and the clients that share it; null if it has none.</summary>
    public (double BytesPerSecond, QuotaEntity SharedBy)? Find(string rate, string user, string clientId)
    {
        foreach (string? ofUser in (ReadOnlySpan<string?>)[user, QuotaEntity.Default, null])
        {
            foreach (string? ofClient in (ReadOnlySpan<string?>)[clientId, QuotaEntity.Default, null])
            {
                if (ByEntity.TryGetValue(new(ofUser, ofClient), out ClientQuota? quota) && quota.Rates.TryGetValue(rate, out double limit))
                {
                    return (limit, new(ofUser is null ? null : user, ofClient is null ? null : clientId));
                }
            }
        }

        return null;
    }
}
