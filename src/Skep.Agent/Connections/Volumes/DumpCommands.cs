using System.Text;
using Docker.Swarmkit.V1;
using Skep.Agent.Executors;
using Skep.Agent.Tasks;
using Skep.Specs;
using Skep.Storage;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Runs the command of a backup or restore in a task, such as <c>pg_dump</c> or <c>psql</c>.</summary>
internal sealed class DumpCommands(Worker worker)
{
    private const int MaxErrorBytes = 500;

    // Opens the file $1, says so, and runs the command $2.
    private const string LoadScript = """exec <"$1" && echo && exec /bin/sh -c "$2" """;

    /// <exception cref="IOException">The command has failed, or has no output.</exception>
    public async Task DumpAsync(VolumeStep step, Stream output, CancellationToken ct)
    {
        bool isEmpty = true;
        await RunAsync(step.TaskId, [step.Command], WriteAsync, ct);
        if (isEmpty)
        {
            throw new IOException("the command wrote nothing; it must write the backup to its standard output");
        }

        ValueTask WriteAsync(ReadOnlyMemory<byte> data)
        {
            isEmpty = false;
            return output.WriteAsync(data, ct);
        }
    }

    /// <summary>
    /// The command's input is the staged file itself. A pipe would end if this daemon died, and <c>psql</c> would commit what it had read.
    /// </summary>
    /// <exception cref="IOException">The command has failed.</exception>
    public async Task LoadAsync(VolumeStep step, string name, VolumeDirectory volume, CancellationToken ct)
    {
        SwarmTask task = Find(step.TaskId).Current;
        Mount mount = task.Spec.Container.Mounts.FirstOrDefault(m => NamedVolumes.IsLocal(m)
            && string.IsNullOrEmpty(m.VolumeOptions?.Subpath) && NamedVolumes.NameInSlot(m, task, task.Slot) == name)
            ?? throw new IOException("the task mounts only a subpath of the volume; restore through a service that mounts all of it");
        await RunAsync(step.TaskId, [LoadScript, "sh", $"{mount.Target}/{volume.ExposeDump()}", step.Command], HideAsync, ct);

        ValueTask HideAsync(ReadOnlyMemory<byte> output)
        {
            volume.HideDump();
            return ValueTask.CompletedTask;
        }
    }

    private TaskManager Find(string taskId) =>
        worker.Managers.FirstOrDefault(m => m.Current.Id == taskId && m.Controller is IExecController)
        ?? throw new IOException("the task for the command has stopped");

    private async Task RunAsync(string taskId, string[] script, Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        var task = (IExecController)Find(taskId).Controller!;
        await using IExecProcess process = await task.ExecAsync(new() { Command = { "/bin/sh", "-c", script } }, ct);
        await process.EndInputAsync(ct);
        List<byte> errors = [];
        if (await process.ReadAsync((isError, data) => isError ? KeepAsync(data) : write(data), ct) is not 0 and var exitCode)
        {
            throw new IOException($"the command exited with code {exitCode}: {Encoding.UTF8.GetString([.. errors])}");
        }

        ValueTask KeepAsync(ReadOnlyMemory<byte> data)
        {
            errors.AddRange(data.Span);
            errors.RemoveRange(0, Math.Max(0, errors.Count - MaxErrorBytes));
            return ValueTask.CompletedTask;
        }
    }
}
