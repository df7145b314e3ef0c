using Skep.Api;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>The checks that only backups and restores of topics need. Pure.</summary>
internal static class StreamsRequests
{
    private const int MaxTopics = 1_000;
    private const int MaxSelectionBytes = 256 * 1024;

    /// <summary>A leader of an earlier release would take the operation for one on a volume.</summary>
    public static string? WhyTooEarly(IStoreView view) => FinalizedRelease.WhyNot(view, Feature.StreamsLevel4, "a backup of topics");

    public static void CheckRelease(IStoreView view)
    {
        if (WhyTooEarly(view) is { } reason)
        {
            throw Refusal.Precondition(reason);
        }
    }

    /// <summary>Snapshots of other topics would displace those of the schedule, and be restored in their place.</summary>
    public static void CheckBackup(IStoreView view, BackupVolumeRequest request)
    {
        CheckRelease(view);
        if (BackupSchedules.Find(view, request.Volume)?.Backup is { } scheduled
            && scheduled.Repository.Location == request.Repository?.Location && !TopicsOf(scheduled).SetEquals(TopicsOf(request)))
        {
            throw Refusal.Precondition("the scheduled backup uses this repository for other topics; choose another repository, or a file");
        }
    }

    public static void Check(StreamsSelection? selection, string command)
    {
        if (command.Length > 0)
        {
            throw Refusal.Invalid("topics are not a volume; use swarmctl streams backup and restore");
        }
        if (selection?.Topics.Count > MaxTopics || selection?.CalculateSize() > MaxSelectionBytes)
        {
            throw Refusal.Invalid($"too many topics or settings: expected at most {MaxTopics}; use a prefix such as 'shop-*'");
        }
        if (selection?.SkipOffsets is < 0 or > VolumeBackups.MaxSkippedOffsets)
        {
            throw Refusal.Invalid($"cannot skip {selection.SkipOffsets} offsets: expected 0 to {VolumeBackups.MaxSkippedOffsets}");
        }
    }

    private static HashSet<string> TopicsOf(BackupVolumeRequest request) => [.. request.Streams?.Topics ?? []];
}
