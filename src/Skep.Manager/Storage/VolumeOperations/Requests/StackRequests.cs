using Skep.Api;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>Checks requests for backups of stacks, and turns them into operations. Pure.</summary>
internal static class StackRequests
{
    /// <summary>A leader of an earlier release would take the operation for one on a volume.</summary>
    public static string? WhyTooEarly(IStoreView view) => FinalizedRelease.WhyNot(view, Feature.StackBackups, "a backup of a stack");

    public static void CheckRelease(IStoreView view)
    {
        if (WhyTooEarly(view) is { } reason)
        {
            throw Refusal.Precondition(reason);
        }
    }

    /// <summary>The name of a request's repository, or else that of the stack's schedule, or else the only one.</summary>
    public static string RepositoryFor(IStoreView view, string stack, string requested)
    {
        string? name = requested.Length > 0 ? requested : BackupSchedules.Find(view, VolumeBackups.OfStack(stack))?.Schedule.Location;
        return name ?? (StoredRepositories.All(view) is [var only]
            ? only.Name
            : throw Refusal.Invalid(
                $"stack {UserText.Short(stack)} has no backup schedule: specify --repository, or set x-skep.backup in its compose file"));
    }

    /// <summary>It locks only the stack. Its attempt adds the volumes, once they are free.</summary>
    /// <param name="repository">Empty for the default.</param>
    public static StoredVolumeOperation Backup(IStoreView view, string stack, string repository, DateTimeOffset now)
    {
        CheckRelease(view);
        if ((StackLimits.WhyInvalidName(stack) ?? IncompleteRestores.WhyBlocked(view, stack)) is { } reason)
        {
            throw Refusal.Precondition(reason);
        }
        string subject = VolumeBackups.OfStack(stack);
        var settings = new StackBackupSettings { Repository = StoredRepositories.Get(view, RepositoryFor(view, stack, repository)).Name };
        if (StackData.ServicesByStack(view)[stack].FirstOrDefault() is null)
        {
            throw Refusal.NotFound($"stack {UserText.Short(stack)} not found");
        }
        if (BackupSchedules.Find(view, subject) is { } scheduled && scheduled.Schedule.Location == settings.Repository)
        {
            // The data has changed its origin, so the backup that resumes the schedule leaves all earlier ones.
            bool resumes = scheduled.Schedule.SuspendedBecause.Length > 0;
            settings = resumes ? new(scheduled.Backup.Stack) { Keep = null } : scheduled.Backup.Stack;
        }
        VolumeOperation operation = VolumeChecks.NewOperation(view, [subject], now);
        (operation.Kind, operation.Description) = (VolumeOperation.Types.Kind.Backup, $"backup of {VolumeBackups.Subject(subject)}");
        return new() { Operation = operation, Backup = new() { Volume = subject, Stack = settings } };
    }
}
