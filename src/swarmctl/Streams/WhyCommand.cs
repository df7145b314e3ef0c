using System.CommandLine;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary><c>streams why</c>: explains why a topic rejects writes or is under-replicated, or why a consumer group lags.</summary>
internal static class WhyCommand
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("TOPIC|GROUP");

    public static Command Make() => StreamsRun.Command(
        "why", "Explain why a topic is under-replicated, offline, moving or rejecting writes, or why a group lags", RunAsync, Name);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Name, 1, 1, "TOPIC|GROUP")[0];
        run.Kafka.RequestTimeout = StreamsRun.DiagnosisTimeout;
        MetadataResponse known = await run.Kafka.MetadataAsync([name], ct);
        bool isTopic = known.Topics[0].ErrorCode == 0;
        var topic = new TopicReasons(run, known);
        List<string> reasons = isTopic ? await topic.FindAsync(ct) : [];
        bool isGroup = (!isTopic || topic.HasManagers) && await TryExplainGroupAsync(run, name, isTopic, reasons, ct);
        if (!isTopic && !isGroup)
        {
            if (known.Topics[0].ErrorCode == KafkaError.TopicAuthorizationFailed)
            {
                throw new UserException($"{name}: {KafkaErrors.Text(KafkaError.TopicAuthorizationFailed)}");
            }
            throw new UserException(
                $"there is no topic and no consumer group '{name}': see swarmctl streams ls and swarmctl streams groups");
        }
        if (run.Json)
        {
            run.WriteJsonList(reasons, static (w, r) => w.WriteString("reason", r));
            return;
        }
        reasons.ForEach(run.Output.WriteLine);
        if (isTopic && SingleReplicas.Note(known.Topics[0], topic.Brokers) is { } note)
        {
            run.Output.WriteLine(note);
        }
    }

    /// <summary>Adds the topic's problems, if it has any.</summary>
    public static async Task ExplainTopicAsync(StreamsRun run, string name, List<string> reasons, CancellationToken ct)
    {
        MetadataResponse known = await run.Kafka.MetadataAsync([name], ct);
        if (known.Topics[0].ErrorCode != 0)
        {
            reasons.Add($"There is no topic {name}: create it with swarmctl streams create {name}");
        }
        else if (known.Topics[0].Partitions.Any(static p => p.LeaderId < 0 || p.IsrNodes.Length < p.ReplicaNodes.Length))
        {
            reasons.AddRange((await new TopicReasons(run, known).FindAsync(ct)).Select(f => $"{name}: {f}"));
        }
        else
        {
            await ExplainTransactionsAsync(run, name, reasons, ct);
        }
    }

    private static async Task<bool> TryExplainGroupAsync(
        StreamsRun run, string name, bool isTopic, List<string> reasons, CancellationToken ct)
    {
        try
        {
            return await ExplainGroupAsync(run, name, reasons, ct);
        }
        catch (IOException e)
        {
            string unknown = $"the state of consumer group '{name}' is unknown: {e.Message}. "
                + "See swarmctl cluster status";
            reasons.Add(isTopic ? $"Warning: {unknown}." : throw new UserException($"there is no topic '{name}', and {unknown}"));
            return false;
        }
    }

    private static async Task<bool> ExplainGroupAsync(StreamsRun run, string name, List<string> reasons, CancellationToken ct)
    {
        DescribeGroupsResponse response =
            await run.Kafka.SendAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [name] }, version: 6, ct);
        if (response.Groups[0] is not { ErrorCode: 0 } group)
        {
            return false;
        }
        List<PartitionLag> lags = await GroupCommands.ReadAsync(run, name, ct);
        long behind = lags.Sum(static l => l.Lag);
        reasons.Add(group.State switch
        {
            "Empty" => $"The group {name} has no members: no consumer is running. Its lag is {behind} records.",
            "PreparingRebalance" =>
                $"The group {name} is rebalancing: {group.ErrorMessage ?? "waiting for its members"}.",
            "CompletingRebalance" =>
                $"The group {name} is rebalancing: waiting for the assignment from the group leader.",
            _ when group.Members.Length == 1 => $"The group {name} has 1 member, and a lag of {behind} records.",
            _ => $"The group {name} has {group.Members.Length} members, and a lag of {behind} records.",
        });
        reasons.AddRange(lags.Where(static l => l.Lag > 0).OrderByDescending(static l => l.Lag).Take(10).Select(l =>
            $"{l.Topic}, partition {l.Partition}: {l.Lag} records behind; "
            + (l.Member.Length > 0 ? $"read by {l.Member}" : "no member reads it") + "."));
        foreach (string topic in lags.Where(static l => l.Lag > 0).Select(static l => l.Topic).Distinct().Take(10))
        {
            await ExplainTransactionsAsync(run, topic, reasons, ct);
        }
        return true;
    }

    private static async Task ExplainTransactionsAsync(StreamsRun run, string topic, List<string> reasons, CancellationToken ct)
    {
        // Findings are optional here: Apache Kafka has none, and the client may lack the permission for them.
        ListPartitionReassignmentsResponse explained = await run.Kafka.SendAsync<ListPartitionReassignmentsResponse>(
            new ListPartitionReassignmentsRequest { TimeoutMs = 30_000, ExplainTopic = topic }, version: 0, ct);
        reasons.AddRange([.. explained.Findings
            .Where(static f => f.Kind is "open_transaction" or "stuck_transaction").Select(static f => f.Text).Except(reasons)]);
    }

    public static string Brokers(int[] ids) => ids.Length == 1 ? $"broker {ids[0]}" : $"brokers {string.Join(", ", ids)}";
}
