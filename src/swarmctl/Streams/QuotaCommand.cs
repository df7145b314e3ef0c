using System.CommandLine;
using Skep.Api;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams quota</c>: limits on the bytes per second of users and clients.</summary>
internal static class QuotaCommand
{
    private const string User = "user", ClientId = "client-id", ProducerRate = "producer_byte_rate", ConsumerRate = "consumer_byte_rate";
    private const string Each = "*", None = "none";

    private static readonly Option<string> ForUser = CommonFlags.Text("--for-user", $"User to limit; '{Each}' for each without a quota");
    private static readonly Option<string> ForClient =
        CommonFlags.Text("--for-client", $"client.id to limit; '{Each}' for each without a quota");
    private static readonly Option<string> Produce =
        CommonFlags.Text("--produce", $"Bytes per second and broker that may be written, such as 10MiB; {None} removes the limit");
    private static readonly Option<string> Consume = CommonFlags.Text("--consume", "The same for reading");

    public static Command Make() => StreamsRun.Command(
        "quota", "Show or change the limits on the traffic of users and clients", RunAsync, ForUser, ForClient, Produce, Consume);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        QuotaChangeEntity[] entity = [.. Part(User, run.Flags.GetValue(ForUser)), .. Part(ClientId, run.Flags.GetValue(ForClient))];
        QuotaOperation[] changes = [.. Change(run, Produce, ProducerRate), .. Change(run, Consume, ConsumerRate)];
        if (entity.Length == 0 != (changes.Length == 0))
        {
            throw new UserException(
                "a quota needs whom and what to limit, such as: swarmctl streams quota --for-user billing --produce 10MiB");
        }

        ApiVersionsResponse offered = await run.Kafka.SendAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0, ct);
        if (!offered.ApiKeys.Any(static api => api.ApiKey == ApiKeys.AlterClientQuotas))
        {
            throw new UserException(
                "quotas need Skep 0.4 on all managers and brokers: upgrade them, and run swarmctl cluster finalize-upgrade");
        }

        if (changes.Length > 0)
        {
            var request = new AlterClientQuotasRequest { Entries = [new QuotaChange { Entity = entity, Ops = changes }] };
            AlteredQuota altered = (await run.Kafka.SendAsync<AlterClientQuotasResponse>(request, version: 1, ct)).Entries[0];
            KafkaErrors.ThrowIfError(altered.ErrorCode, altered.ErrorMessage, "quota");
        }

        DescribeClientQuotasResponse all =
            await run.Kafka.SendAsync<DescribeClientQuotasResponse>(new DescribeClientQuotasRequest(), version: 1, ct);
        KafkaErrors.ThrowIfError(all.ErrorCode, all.ErrorMessage, "quotas");
        Write(run, [.. (all.Entries ?? []).OrderBy(static q => $"{NameIn(q, User)}\t{NameIn(q, ClientId)}", StringComparer.Ordinal)]);
    }

    private static QuotaChangeEntity[] Part(string type, string? name) =>
        name is null ? [] : [new() { EntityType = type, EntityName = name == Each ? null : name }];

    private static QuotaOperation[] Change(StreamsRun run, Option<string> flag, string rate)
    {
        try
        {
            return run.Flags.GetValue(flag) switch
            {
                null => [],
                None => [new() { Key = rate, Remove = true }],
                var size => [new() { Key = rate, Value = ByteSizes.Parse(size) }],
            };
        }
        catch (FormatException e)
        {
            throw new UserException($"{flag.Name}: {e.Message}");
        }
    }

    private static string? NameIn(DescribedQuota quota, string type) =>
        Array.Find(quota.Entity, part => part.EntityType == type) is { } found ? found.EntityName ?? Each : null;

    private static long? RateIn(DescribedQuota quota, string rate) => (long?)Array.Find(quota.Values, value => value.Key == rate)?.Value;

    private static void Write(StreamsRun run, DescribedQuota[] quotas)
    {
        if (run.Json)
        {
            run.WriteJsonList(quotas, static (json, quota) =>
            {
                json.WriteString("user", NameIn(quota, User));
                json.WriteString("client_id", NameIn(quota, ClientId));
                Array.ForEach(quota.Values, value => json.WriteNumber(value.Key, value.Value));
            });
            return;
        }

        TabText table = TabText.ForList().Header("User", "Client", "Produce", "Consume");
        foreach (DescribedQuota quota in quotas)
        {
            string Name(string type) => OneLine.Of(NameIn(quota, type) ?? "-");
            string Rate(string rate) => RateIn(quota, rate) is { } bytes ? $"{ByteSizes.Format(bytes)}/s" : "-";
            table.Line($"{Name(User)}\t{Name(ClientId)}\t{Rate(ProducerRate)}\t{Rate(ConsumerRate)}");
        }

        run.Output.Write(table);
    }
}
