using Skep.Api;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>Chooses the backup that a restore means. Pure.</summary>
internal static class BackupChoice
{
    private static readonly TimeSpan MaxClockSkew = TimeSpan.FromHours(1);

    /// <summary>The one with the request's ID; without an ID the latest, of this cluster if it has one.</summary>
    /// <param name="backups">The oldest first.</param>
    public static BackupSnapshot Among(List<BackupSnapshot> backups, RestoreStackRequest request, string clusterId, DateTimeOffset now)
    {
        string id = request.Snapshot, stack = request.From.Stack;
        List<BackupSnapshot> matching = backups.FindAll(backup => backup.Id.StartsWith(id, StringComparison.Ordinal));
        if (matching.Count == 0)
        {
            string which = id.Length > 0 ? $" {UserText.Short(id)}" : "";
            throw Refusal.NotFound($"the repository has no backup{which} of stack {stack}; see swarmctl stack backups {stack}");
        }
        if (id.Length > 0)
        {
            return matching is [var only] ? only : throw Refusal.Invalid($"several backups start with {id}; specify more of the ID");
        }

        // It would stay the latest until its date, however many backups follow.
        BackupSnapshot latest = matching.FindLast(backup => backup.ClusterId.Split('.')[0] == clusterId) ?? matching[^1];
        return latest.CreatedAt.ToDateTimeOffset() <= now + MaxClockSkew ? latest : throw Refusal.Precondition(
            $"the latest backup, {latest.Id[..8]}, is dated {latest.CreatedAt.ToDateTimeOffset():u}, so a clock was wrong and it may not "
            + "be the newest; choose one with --snapshot");
    }
}
