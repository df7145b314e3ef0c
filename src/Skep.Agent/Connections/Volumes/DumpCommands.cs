using System.Text;
using Skep.Agent.Executors;
using Skep.Agent.Tasks;
using Skep.Api;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Runs the command of a backup or restore in a task, such as <c>pg_dump</c> or <c>psql</c>.</summary>
internal sealed class DumpCommands(Worker worker)
{
    private const int MaxErrorBytes = 500;

    /// <exception cref="IOException">The command has failed, or has no output.</exception>
    public async Task DumpAsync(VolumeStep step, Stream output, CancellationToken ct)
    {
        if (await RunAsync(step, Stream.Null, output, ct) == 0)
        {
            throw new IOException("the command wrote nothing; it must write the backup to its standard output");
        }
    }

    /// <exception cref="IOException">The command has failed.</exception>
    public async Task LoadAsync(VolumeStep step, string file, CancellationToken ct)
    {
        await using FileStream input = File.OpenRead(file);
        await RunAsync(step, input, Stream.Null, ct);
    }

    private static async Task FeedAsync(IExecProcess process, Stream input, CancellationToken ct)
    {
        byte[] buffer = new byte[VolumeBackups.ChunkBytes];
        while (await input.ReadAsync(buffer, ct) is > 0 and var read)
        {
            await process.WriteAsync(buffer.AsMemory(0, read), ct);
        }
        await process.EndInputAsync(ct);
    }

    // Returns the size of the output.
    private async Task<long> RunAsync(VolumeStep step, Stream input, Stream output, CancellationToken ct)
    {
        if (worker.Managers.FirstOrDefault(m => m.Current.Id == step.TaskId)?.Controller is not IExecController task)
        {
            throw new IOException("the task for the command has stopped");
        }
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using IExecProcess process = await task.ExecAsync(new() { Command = { "/bin/sh", "-c", step.Command } }, ct);
        Task feeding = FeedAsync(process, input, ending.Token);
        List<byte> errors = [];
        long size = 0;
        try
        {
            int exitCode = await process.ReadAsync(TakeAsync, ct);
            return exitCode != 0 ? throw new IOException($"the command exited with code {exitCode}: {Encoding.UTF8.GetString([.. errors])}")
                : input.Position < input.Length ? throw new IOException("the command exited before it had read the whole backup")
                : size;
        }
        finally
        {
            // A command that has exited breaks its input, and its exit code is the better reason.
            await ending.CancelAsync();
            await feeding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        ValueTask TakeAsync(bool isError, ReadOnlyMemory<byte> data)
        {
            if (isError)
            {
                errors.AddRange(data.Span);
                errors.RemoveRange(0, Math.Max(0, errors.Count - MaxErrorBytes));
                return ValueTask.CompletedTask;
            }
            size += data.Length;
            return output.WriteAsync(data, ct);
        }
    }
}
