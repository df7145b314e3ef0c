using System.CommandLine;
using Skep.Kafka;
using Swarmctl.Connection;

namespace Swarmctl.Streams;

/// <summary><c>streams why</c>: says what keeps a topic from taking writes or copies, or a consumer group from going on.</summary>
internal static class WhyCommand
{
    private static readonly Argument<string[]> Name = CommandFactory.Words("TOPIC|GROUP");

    public static Command Make() => StreamsRun.Command(
        "why", "Explain why a topic lacks a replica or a leader, moves or refuses writes, or why a group is behind", RunAsync, Name);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Name, 1, 1, "TOPIC|GROUP")[0];
        run.RequestTimeout = StreamsRun.DiagnosisTimeout;
        MetadataResponse known = await run.MetadataAsync([name], ct);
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
    }

    /// <summary>Says what is wrong with a topic, if anything is.</summary>
    public static async Task ExplainTopicAsync(StreamsRun run, string name, List<string> reasons, CancellationToken ct)
    {
        MetadataResponse known = await run.MetadataAsync([name], ct);
        if (known.Topics[0].ErrorCode != 0)
        {
            reasons.Add($"There is no topic {name}: make it with swarmctl streams create {name}");
        }
        else if (known.Topics[0].Partitions.Any(static p => p.LeaderId < 0 || p.IsrNodes.Length < p.ReplicaNodes.Length))
        {
            reasons.AddRange((await new TopicReasons(run, known).FindAsync(ct)).Select(f => $"{name}: {f}"));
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
            string unknown = $"whether there is a consumer group '{name}', and how far behind it is, is unknown: {e.Message}. "
                + "See swarmctl cluster status";
            reasons.Add(isTopic ? $"Warning: {unknown}." : throw new UserException($"there is no topic '{name}', and {unknown}"));
            return false;
        }
    }

    private static async Task<bool> ExplainGroupAsync(StreamsRun run, string name, List<string> reasons, CancellationToken ct)
    {
        DescribeGroupsResponse answer =
            await run.AskAsync<DescribeGroupsResponse>(new DescribeGroupsRequest { Groups = [name] }, version: 6, ct);
        if (answer.Groups[0] is not { ErrorCode: 0 } group)
        {
            return false;
        }
        List<PartitionLag> lags = await GroupCommands.ReadAsync(run, name, ct);
        long behind = lags.Sum(static l => l.Lag);
        reasons.Add(group.State switch
        {
            "Empty" => $"The group {name} has no members: no consumer runs. {behind} records wait for it.",
            "PreparingRebalance" =>
                $"The group {name} shares its partitions out again: {group.ErrorMessage ?? "it waits for its members"}.",
            "CompletingRebalance" =>
                $"The group {name} shares its partitions out again: it waits for the assignment of the member that leads it.",
            _ => $"The group {name} has {group.Members.Length} members, and {behind} records wait for it.",
        });
        reasons.AddRange(lags.Where(static l => l.Lag > 0).OrderByDescending(static l => l.Lag).Take(10).Select(l =>
            $"{l.Topic}, partition {l.Partition}: {l.Lag} records behind; "
            + (l.Member.Length > 0 ? $"read by {l.Member}" : "no member reads it") + "."));
        return true;
    }

    public static string Brokers(int[] ids) => ids.Length == 1 ? $"broker {ids[0]}" : $"the brokers {string.Join(", ", ids)}";
}
