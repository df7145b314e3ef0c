using Grpc.Core;
using Microsoft.Extensions.Logging;
using Skep.Streams.Managers;
using Skep.Streams.Metadata;
using Skep.Streams.Mirrors.Source;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>Creates, lists, promotes and removes mirrors. A refusal is an <see cref="RpcException"/>.</summary>
/// <param name="commit">Commits a command, or throws.</param>
internal sealed partial class MirrorOperations(
    StreamsService streams, MirrorSync sync, Func<StreamsCommand, Task> commit, TimeProvider time, ILogger logger)
{
    private const int MaxListed = 10;

    // How long the source must take no writes before a promotion. Leaders copy and report its last records meanwhile.
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(3);

    public IEnumerable<MirrorStatus> List() => sync.Mirrors.Select(StatusOf);

    /// <summary>The findings about one topic, or about all mirrors for null.</summary>
    public IEnumerable<(string Kind, string Text)> Findings(Topic? topic)
    {
        MirrorState state = streams.Metadata.Mirrors;
        string? owner = topic is null ? null : state.Topics.GetValueOrDefault(topic.Id)?.Mirror;
        IEnumerable<(string, string)> problems =
            from mirror in sync.Mirrors
            from problem in sync.ViewOf(mirror).Problems
            where topic is null || (problem.Topic is null ? mirror.Spec.Name == owner : problem.Topic == topic.Name)
            select (problem.Kind, $"Mirror {mirror.Spec.Name}: {problem.Text}");
        return owner is null ? problems : problems.Append(("mirrored", $"Topic {state.WriteRefusal(topic!)}"));
    }

    public async Task<MirrorStatus> CreateAsync(MirrorSpec spec, bool replaces, CancellationToken ct)
    {
        if (MirrorSpecs.Refusal(spec) is { } invalid)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, invalid));
        }

        if (streams.Metadata.Level < StreamsLevel.Third)
        {
            throw Refused(MirrorRules.Unsupported.Message!);
        }

        if (spec.Source.AllowsPlainWithoutTls && StreamsLevel.WhyBelowFourth(streams.Metadata, "--sasl-plain-insecure") is { } tooEarly)
        {
            throw Refused(tooEarly);
        }

        using SourceClient client = sync.Connect(spec);
        SourceReading reading = await sync.ReadAsync(client, spec, requiresStable: false, ct);
        SourceSnapshot source = reading.Source ?? throw Refused(
            $"the leading manager cannot read the source: {reading.Failure}. Check --from, the TLS flags and the login");
        if (source.ClusterId == streams.ClusterId())
        {
            throw Refused("these brokers belong to this cluster: run the command in the cluster that is to have the copy");
        }

        // A mirror with a problem must still be able to get a new password.
        string[] problems = replaces ? [] : [.. TopicPlan.Problems(streams.Metadata, spec, source).Select(static p => p.Text)];
        if (problems.Length > 0)
        {
            throw Refused($"the mirror was not created:{Lines(problems)}");
        }

        return await sync.InTurnAsync(async () =>
        {
            var mirror = new MirrorInfo { Spec = spec, SourceClusterId = source.ClusterId };
            await CommitAsync(replaces ? new() { Name = spec.Name, Replace = mirror } : new() { Name = spec.Name, Create = mirror });
            await sync.ApplyAsync(spec, reading, ct);
            return StatusOf(Find(spec.Name));
        });
    }

    public async Task<MirrorStatus> PromoteAsync(string name, CancellationToken ct)
    {
        MirrorInfo mirror = Find(name);
        using SourceClient client = sync.Connect(mirror.Spec);
        SourceReading first = await ReadForPromotionAsync(client, mirror, ct);
        await sync.InTurnAsync(() => sync.ApplyAsync(mirror.Spec, first, ct));
        await Task.Delay(QuietTime, time, ct);
        SourceReading last = await ReadForPromotionAsync(client, mirror, ct);
        return await sync.InTurnAsync(async () =>
        {
            if (!Find(name).Spec.Equals(mirror.Spec))
            {
                throw Refused($"mirror {name} was replaced meanwhile: try again");
            }

            // The reports precede the last import: if the copies are complete in them, no offset is cut to an earlier end.
            LocalCopies copies = sync.Copies();
            await sync.ApplyAsync(mirror.Spec, last with { StartedAt = time.GetTimestamp() }, ct);
            string[] obstacles = [.. StatusOf(mirror).Problems, .. PromotionCheck.Obstacles(name, first.Source!, last.Source!, copies)];
            if (obstacles.Length == 0 && sync.PlanOffsets(mirror, copies).Follow(last.Source!).FirstOrDefault() is { } group)
            {
                obstacles = [$"the offsets of group {group.Key} are not copied yet: try again"];
            }

            return obstacles.Length > 0 ? throw Refused($"mirror {name} was not promoted:{Lines(obstacles)}") : await ReleaseAsync(mirror);
        });
    }

    public Task<MirrorStatus> ForceAsync(string name) => sync.InTurnAsync(async () =>
    {
        // Records that arrived after the last import let offsets come closer to the source's.
        MirrorInfo mirror = Find(name);
        string? failure = sync.ViewOf(mirror).Source is { } source
            ? await sync.ImportAsync(sync.PlanOffsets(mirror, sync.Copies()).Follow(source))
            : null;
        failure = await sync.ImportAsync(sync.PlanOffsets(mirror, sync.Copies()).KeepInRange()) ?? failure;
        MirrorStatus status = await ReleaseAsync(mirror);
        status.Problems.AddRange(failure is null ? [] : [failure]);
        return status;
    });

    public Task<MirrorStatus> RemoveAsync(string name, bool deletesTopics) => sync.InTurnAsync(async () =>
    {
        MirrorInfo mirror = Find(name);
        Guid[] topics = [.. streams.Metadata.TopicsOf(name).Select(static t => t.Topic.Id)];
        if (topics.Length > 0 && !(deletesTopics && streams.Metadata.Defaults.DeletesTopics))
        {
            throw Refused(deletesTopics
                ? "topics cannot be deleted: swarmctl streams defaults delete.topic.enable=true allows it"
                : $"mirror {name} has topics: delete the copies with --delete-topics, or keep them with swarmctl streams mirror promote");
        }

        MirrorStatus status = StatusOf(mirror);
        await CommitAsync(new MirrorCommand { Name = name, Remove = true });
        sync.Forget(mirror.Spec);
        foreach (Guid topic in topics)
        {
            await streams.Groups.ForgetAsync(topic);
        }

        return status;
    });

    private static RpcException Refused(string reason) => new(new Status(StatusCode.FailedPrecondition, reason));

    private static string Lines(string[] reasons) => string.Concat(reasons.Take(MaxListed).Select(static r => $"\n  {r}"))
        + (reasons.Length > MaxListed ? $"\n  ... and {reasons.Length - MaxListed} more" : "");

    private async Task<SourceReading> ReadForPromotionAsync(SourceClient client, MirrorInfo mirror, CancellationToken ct)
    {
        SourceReading reading = await sync.ReadAsync(client, mirror.Spec, requiresStable: true, ct);
        return reading.Source is not null ? reading : throw Refused(
            $"the source is unreachable, so the copy cannot be checked: {reading.Failure}. If the source is lost, use --force");
    }

    private async Task<MirrorStatus> ReleaseAsync(MirrorInfo mirror)
    {
        MirrorStatus status = StatusOf(mirror);
        await CommitAsync(new MirrorCommand { Name = status.Name, Promote = true });
        sync.Forget(mirror.Spec);
        string lag = status.Topics.All(static t => t.HasLag) ? $"{status.Topics.Sum(static t => t.Lag)}" : "unknown";
        LogPromoted(logger, status.Name, lag);
        return status;
    }

    private MirrorStatus StatusOf(MirrorInfo mirror)
    {
        LocalCopies copies = sync.Copies();
        MirrorStatus status = sync.ViewOf(mirror).Status(mirror, copies);
        status.Groups = (uint)sync.PlanOffsets(mirror, copies).CountGroups();
        return status;
    }

    private MirrorInfo Find(string name) => streams.Metadata.Mirrors.ByName.GetValueOrDefault(name)
        ?? throw new RpcException(new Status(StatusCode.NotFound, MirrorRules.NotFound(name).Message!));

    private Task CommitAsync(MirrorCommand command) => commit(new StreamsCommand { Mirror = command });

    [LoggerMessage(EventId = 9703, Level = LogLevel.Information, Message = "Promoted mirror {Mirror}; its last known lag was {Lag}")]
    private static partial void LogPromoted(ILogger logger, string mirror, string lag);
}
