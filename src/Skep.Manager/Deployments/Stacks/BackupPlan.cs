using Grpc.Core;
using Skep.Api;
using Skep.Manager.VolumeOperations;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>What a deployment does to its stack's backups.</summary>
internal sealed class BackupPlan
{
    private const string Field = "backup";

    private readonly string _stack;
    private readonly bool _isRestore;
    private readonly bool _keepsSchedule;
    private readonly StoredBackupSchedule? _schedule;

    /// <param name="access">The stack's record after the deployment.</param>
    public BackupPlan(IStoreView view, DeployStackRequest request, StackAccess access, bool isRestore, DateTimeOffset now)
    {
        (_stack, _isRestore) = (request.Stack.Name, isRestore);
        StoredDeployment previous = StoredDeployments.Find(view, _stack) ?? new();
        bool isWholeStack = access.Covers(request.AnyLabel);
        Errors.AddIf(
            !isWholeStack && request is { RollbackTo: 0, Stack: { Backup: not null } or { Topics.Count: > 0 } },
            Field,
            $"x-skep.backup and x-skep.topics need a role for the stack's owner, or for {StackOwners.LabelOf(UserText.Short(_stack))}",
            StatusCode.PermissionDenied);
        if (!isRestore && IncompleteRestores.WhyBlocked(view, _stack) is { } blocked)
        {
            Errors.Add("name", blocked, StatusCode.FailedPrecondition);
        }

        // Returning to an earlier version must not end the backups.
        _keepsSchedule = !isWholeStack || request.RollbackTo > 0 || (isRestore && previous.Backup is not null);
        Settings = _keepsSchedule ? previous.Backup : request.Stack.Backup;
        Topics = isWholeStack && request.RollbackTo == 0 ? request.Stack.Topics : previous.Topics;
        if (BackupRules.WhyInvalidTopics([.. Topics]) is { } invalid)
        {
            Errors.Add("topics", invalid);
        }
        if (_keepsSchedule)
        {
            return;
        }
        if (Settings is null)
        {
            Warning = previous.Backup is null ? null : "this ends the stack's scheduled backups, because the file has no x-skep.backup";
            return;
        }
        _schedule = BackupSchedules.OfStack(_stack, Settings, now, out string? unknown);
        string? undefined =
            StoredRepositories.Find(view, Settings.Repository) is null ? StoredRepositories.NotDefined(Settings.Repository) : null;
        string? error = StackRequests.WhyTooEarly(view) ?? BackupRules.WhyInvalidRepository(Settings.Repository)
            ?? BackupRules.WhyInvalid(Settings.Keep) ?? BackupRules.WhyInvalidExclusions(Settings.Exclude)
            ?? unknown ?? (isRestore ? null : undefined);
        if (error is not null)
        {
            Errors.Add(Field, $"x-skep.backup: {error}", StatusCode.FailedPrecondition);
        }
        Warning = isRestore ? undefined : null;
    }

    public SpecErrors Errors { get; } = new();

    public string? Warning { get; }

    /// <summary>After the deployment; null for no schedule.</summary>
    public StackBackupSettings? Settings { get; }

    /// <summary>After the deployment.</summary>
    public IList<string> Topics { get; }

    /// <summary>Stores the schedule with the deployment.</summary>
    public void Write(WriteTransaction tx)
    {
        IncompleteRestores.NoteStart(tx, _stack);
        if (_isRestore)
        {
            IncompleteRestores.Remove(tx, _stack);
        }
        else if (IncompleteRestores.WhyBlocked(tx, _stack) is { } blocked)
        {
            // It has begun since the plan.
            throw Refusal.Precondition(blocked);
        }
        if (_schedule is not null)
        {
            // In a test of the restore, its backups would pass for those of the original.
            BackupSchedules.Set(tx, _isRestore ? StoredVolumes.Suspended(_schedule, "the stack was restored") : _schedule.Clone());
        }
        else if (!_keepsSchedule)
        {
            BackupSchedules.RemoveOfStack(tx, _stack);
        }
    }
}
