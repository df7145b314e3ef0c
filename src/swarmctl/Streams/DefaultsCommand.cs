using System.CommandLine;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Streams;

/// <summary><c>streams defaults</c>: cluster-wide settings, which are broker configs in Kafka's protocol.</summary>
internal static class DefaultsCommand
{
    private const sbyte BrokerResource = 4, BuiltIn = 5;
    private const string Subject = "cluster defaults";

    private static readonly Argument<string[]> Settings = CommandFactory.Words("[KEY=VALUE...]");
    private static readonly Option<string[]> Reset = CommonFlags.List("--reset", "Setting to reset to its built-in value");

    public static Command Make() =>
        StreamsRun.Command("defaults", "Show or change the cluster's defaults for topics and groups", RunAsync, Settings, Reset);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        const sbyte Set = 0, Delete = 1;
        IncrementalConfig[] changes =
        [
            .. run.Words(Settings, 0, int.MaxValue, "[KEY=VALUE...]").Select(static text =>
                text.Split('=', 2) is [{ Length: > 0 } key, var value]
                    ? new IncrementalConfig { Name = key, Value = value, Operation = Set }
                    : throw new UserException($"invalid setting \"{text}\": expected key=value, for example num.partitions=6")),
            .. (run.Flags.GetValue(Reset) ?? []).Select(static key => new IncrementalConfig { Name = key, Operation = Delete }),
        ];
        if (changes.Length > 0)
        {
            var request = new IncrementalAlterConfigsRequest
            {
                Resources = [new IncrementalResource { ResourceType = BrokerResource, ResourceName = "", Configs = changes }],
            };
            IncrementallyAltered altered = (await run.Kafka.SendAsync<IncrementalAlterConfigsResponse>(request, version: 1, ct))
                .Responses[0];
            KafkaErrors.ThrowIfError(altered.ErrorCode, altered.ErrorMessage, Subject);
        }
        Write(run, await DescribeAsync(run, changes.Length > 0 ? [.. changes.Select(static c => c.Name)] : null, ct));
    }

    // Only a named broker lists the settings that still have their built-in values.
    private static async Task<DescribedConfig[]> DescribeAsync(StreamsRun run, string[]? names, CancellationToken ct)
    {
        int broker = (await run.Kafka.MetadataAsync([], ct)).ControllerId;
        var request = new DescribeConfigsRequest
        {
            Resources = [new DescribeResource { ResourceType = BrokerResource, ResourceName = $"{broker}", ConfigurationKeys = names }],
            IncludeDocumentation = true,
        };
        DescribedResource described = (await run.Kafka.SendAsync<DescribeConfigsResponse>(broker, request, version: 4, ct)).Results[0];
        KafkaErrors.ThrowIfError(described.ErrorCode, described.ErrorMessage, Subject);
        return described.Configs.Length > 0 || names is not null
            ? Array.FindAll(described.Configs, static config => !config.ReadOnly)
            : throw new UserException($"broker {broker} has no cluster defaults: upgrade it to Skep 0.3 or later");
    }

    private static void Write(StreamsRun run, DescribedConfig[] configs)
    {
        if (run.Json)
        {
            run.WriteJsonList(configs, static (w, c) =>
            {
                w.WriteString("name", c.Name);
                w.WriteString("value", c.Value);
                w.WriteBoolean("is_default", c.ConfigSource == BuiltIn);
                w.WriteString("description", c.Documentation);
            });
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Value", "Built-in", "Description");
        foreach (DescribedConfig config in configs)
        {
            table.Line($"{config.Name}\t{config.Value}\t{(config.ConfigSource == BuiltIn ? "yes" : "no")}\t{config.Documentation}");
        }
        run.Output.Write(table);
    }
}
