using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using Client = Skep.V1.VolumeOperations.VolumeOperationsClient;
using State = Skep.V1.VolumeOperation.Types.State;

namespace Swarmctl.Volumes;

/// <summary>Starts and follows moves, backups and restores.</summary>
internal static class OperationCalls
{
    public static readonly Option<bool> Detach = new("--detach") { Description = "Print the operation's ID, and do not wait for its end" };

    private const string ClearLine = "\r\e[K";

    // Long enough for a node to open a repository.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(3);

    // Meanwhile the managers may elect a new leader or restart.
    private static readonly TimeSpan ManagerTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Reads an operation's present state.</summary>
    public delegate Task<VolumeOperation> Reader(string id, CancellationToken ct);

    public static Task<T> CallAsync<T>(Session s, Func<Client, CallOptions, AsyncUnaryCall<T>> call, CancellationToken ct) =>
        WaitAsync(s, options => call(new(s.Connection.Invoker), options), ct);

    /// <summary>Makes a call that may have to open a repository.</summary>
    public static async Task<T> WaitAsync<T>(Session s, Func<CallOptions, AsyncUnaryCall<T>> call, CancellationToken ct)
    {
        try
        {
            using AsyncUnaryCall<T> started = call(new(cancellationToken: ct));
            return await started.ResponseAsync.WaitAsync(CallTimeout, s.Time, ct);
        }
        catch (TimeoutException)
        {
            throw new UserException($"the manager did not respond within {CallTimeout.TotalSeconds} s; see swarmctl cluster status");
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("this manager or its leader is Docker Swarm or an earlier release; run swarmctl cluster upgrade");
        }
    }

    /// <summary>Waits for an operation unless <see cref="Detach"/> is set, and prints the result.</summary>
    public static async Task FinishAsync(Session s, VolumeOperation operation, CancellationToken ct, Reader? read = null)
    {
        bool detaches = s.Flags.GetValue(Detach);
        operation = detaches ? operation : await FollowAsync(s, operation, ct, read);
        if (s.Json || detaches)
        {
            s.Output.WriteLine(s.Json ? JsonText.Of(operation) : operation.Id);
        }
    }

    /// <summary>Prints an operation's steps and its outcome. If it fails, so does the command.</summary>
    public static async Task<VolumeOperation> FollowAsync(Session s, VolumeOperation operation, CancellationToken ct, Reader? read = null)
    {
        TextWriter output = s.Json ? s.Errors : s.Output;
        bool redraws = !s.Json && s.Around.IsTerminal();
        string printed = "";
        operation = await UntilAsync(s, operation, HasEnded, ct, read);
        output.Write(redraws ? ClearLine : "");
        foreach (string warning in operation.Warnings)
        {
            s.Around.Warn(OneLine.Of(warning));
        }
        if (operation.State == State.Succeeded)
        {
            output.WriteLine($"The {operation.Description} succeeded{await ResultOfAsync(s, operation, ct)}");
        }
        else
        {
            s.Fail(FailureOf(operation));
        }
        return operation;

        bool HasEnded(VolumeOperation current)
        {
            string step = current.State == State.Queued ? "queued" : OneLine.Of(current.Step);
            if (current != operation && step.Length > 0 && (redraws || step != printed))
            {
                string line = $"{VolumeBackups.StackOf(current.Volumes[0]) ?? current.Volumes[0]}: {printed = step}";
                output.Write(redraws ? $"{ClearLine}{line} ({ByteSizes.Format((long)current.TransferredBytes)} so far)" : line + "\n");
                output.Flush();
            }
            return current.EndedAt is not null;
        }
    }

    public static string FailureOf(VolumeOperation operation) => OneLine.Of($"the {operation.Description} failed: {operation.Error}");

    public static async Task<VolumeOperation> UntilAsync(
        Session s, VolumeOperation operation, Func<VolumeOperation, bool> isMet, CancellationToken ct, Reader? read = null)
    {
        using var timer = new PeriodicTimer(PollInterval, s.Time);
        read ??= (id, token) => CallAsync(s, (c, options) => c.GetAsync(new() { Id = id }, options), token);
        DateTimeOffset lastResponse = s.Now;
        while (!isMet(operation) && await timer.WaitForNextTickAsync(ct))
        {
            try
            {
                (operation, lastResponse) = (await read(operation.Id, ct), s.Now);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal)
            {
                if (s.Now - lastResponse > ManagerTimeout)
                {
                    throw new UserException(
                        $"the outcome of the {operation.Description} is unknown: {e.Status.Detail}; see swarmctl volume operations");
                }
            }
        }
        return operation;
    }

    private static async Task<string> ResultOfAsync(Session s, VolumeOperation operation, CancellationToken ct)
    {
        string snapshot = operation.Snapshot.Length > 0 ? $": snapshot {operation.Snapshot[..8]}" : "";
        if (operation.Kind == VolumeOperation.Types.Kind.Backup)
        {
            return $"{snapshot}\nIt has {ByteSizes.Format((long)operation.TransferredBytes)} before compression";
        }
        if (operation.ReplacedVolume is { Length: > 0 } replaced)
        {
            return $"{snapshot}\nThe earlier data is kept; to delete it: swarmctl volume rm {replaced}";
        }
        if (operation.NodeId.Length == 0 || operation.TargetNodeId.Length == 0 || operation.NodeId == operation.TargetNodeId)
        {
            return snapshot;
        }
        string node = await s.Names.NodeAsync(operation.NodeId, ct);
        return $"{snapshot}\nThe old copy is kept; to delete it: swarmctl volume rm {string.Join(' ', operation.Volumes)} --node {node}";
    }
}
