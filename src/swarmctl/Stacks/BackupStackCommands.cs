using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Volumes;
using Client = Skep.V1.StackBackups.StackBackupsClient;

namespace Swarmctl.Stacks;

/// <summary><c>stack backup</c> and <c>stack backups</c>.</summary>
internal static class BackupStackCommands
{
    public static readonly Option<string> Source = CommonFlags.Text(
        "--repository", "A name from swarmctl repository ls, or a location (default: that of the stack's schedule, or the only one)");

    private static readonly Option<string> Target = CommonFlags.Text(
        "--repository", "A name from swarmctl repository ls (default: that of the stack's schedule, or the only one)", "name");
    private static readonly Option<bool> Cancel = new("--cancel") { Description = "Cancel the stack's backup or restore in progress" };

    public static Command Backup() => CommandFactory.Make(
        "backup", "Back up a stack with its files, secrets, images, volumes, directories and topics", BackUpAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName, Target, OperationCalls.Detach]);

    public static Command List() => CommandFactory.Make(
        "backups", "List the backups of a stack, and show its schedule", ListAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName, Source, BackupFlags.PassphraseFile, Cancel]);

    public static Task<T> CallAsync<T>(Session s, Func<Client, CallOptions, AsyncUnaryCall<T>> call, CancellationToken ct) =>
        OperationCalls.WaitAsync(s, options => call(new(s.Connection.Invoker), options), ct);

    /// <summary>The stack in the repository of <see cref="Source"/>. A name has neither a slash nor a colon.</summary>
    public static StackInRepository SourceOf(Session s, string stack)
    {
        string repository = BackupFlags.TextOf(s, Source);
        if (repository.AsSpan().ContainsAny('/', ':'))
        {
            return new() { Stack = stack, Location = BackupFlags.At(s, repository, mayBeNew: false) };
        }
        BackupFlags.Refuse(s, "to a repository that the cluster has", BackupFlags.PassphraseFile);
        return new() { Stack = stack, Repository = repository };
    }

    /// <summary>A team may not see the operations on volumes, but those of its stack.</summary>
    public static OperationCalls.Reader ReaderOf(Session s, string stack) => async (id, ct) =>
        (await StatusAsync(s, stack, ct)).Operations.FirstOrDefault(operation => operation.Id == id)
        ?? throw new UserException($"the outcome is unknown; see swarmctl stack backups {stack}");

    public static void WriteNeeds(TextWriter output, IReadOnlyCollection<string> needs)
    {
        if (needs.Count > 0)
        {
            output.WriteLine("Beside the backup, a restore needs:");
            needs.ToList().ForEach(need => output.WriteLine($"  {OneLine.Of(need)}"));
        }
    }

    public static Task<StackBackupStatus> StatusAsync(Session s, string stack, CancellationToken ct) =>
        CallAsync(s, (c, options) => c.StatusAsync(new() { Name = stack }, options), ct);

    private static async Task BackUpAsync(Session s, CancellationToken ct)
    {
        var request = new StackInRepository { Stack = ComposeFlags.NameOf(s), Repository = BackupFlags.TextOf(s, Target) };
        VolumeOperation operation = await CallAsync(s, (c, options) => c.BackupAsync(request, options), ct);
        await OperationCalls.FinishAsync(s, operation, ct, ReaderOf(s, request.Stack));
        if (!s.Json && !s.HasFailed && !s.Flags.GetValue(OperationCalls.Detach))
        {
            WriteNeeds(s.Output, (await StatusAsync(s, request.Stack, ct)).Needs);
        }
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        string stack = ComposeFlags.NameOf(s);
        if (s.Flags.GetValue(Cancel))
        {
            await CancelAsync(s, stack, ct);
            return;
        }
        StackInRepository request = SourceOf(s, stack);

        // The state comes first, because the repository may be what is broken.
        if (!s.Json && !s.Has(Source))
        {
            WriteStatus(s, await StatusAsync(s, stack, ct));
            await s.Output.FlushAsync(ct);
        }
        OperationCommands.Write(
            s,
            (await CallAsync(s, (c, options) => c.ListAsync(request, options), ct)).Snapshots,
            ["ID", "Time", "Cluster", "Size"],
            static b => [b.Id[..8], $"{b.CreatedAt.ToDateTimeOffset():u}", b.ClusterId.Split('.')[0], ByteSizes.Format((long)b.SizeBytes)]);
    }

    private static void WriteStatus(Session s, StackBackupStatus status)
    {
        if (status.Schedule is { } schedule)
        {
            string times = $"{schedule.Schedule} {schedule.TimeZone}".TrimEnd();
            s.Output.WriteLine(OneLine.Of($"Schedule: {times}, to {schedule.Location}, keeping {OperationCommands.KeepOf(schedule)}"));
            s.Output.WriteLine(OneLine.Of($"Status: {OperationCommands.StatusOf(schedule, s.Now)}"));
        }
        else
        {
            s.Output.WriteLine("Schedule: none");
        }
        if (status.Operations is [.., { State: not VolumeOperation.Types.State.Succeeded } last])
        {
            string state = last switch
            {
                { State: VolumeOperation.Types.State.Queued } => "is queued",
                { EndedAt: null } => $"is in progress: {last.Step}",
                _ => $"has ended: {string.Join("; ", last.Warnings.Prepend(last.Error))}",
            };
            s.Output.WriteLine(OneLine.Of($"The {last.Description} {state}"));
        }
        s.Output.WriteLine();
    }

    private static async Task CancelAsync(Session s, string stack, CancellationToken ct)
    {
        VolumeOperation operation = await CallAsync(s, (c, options) => c.CancelAsync(new() { Name = stack }, options), ct);
        await OperationCommands.FinishCancelAsync(s, operation, ct, ReaderOf(s, stack));
    }
}
