using System.Text;
using Skep.V1;

namespace Skep.Agent.Executors.Process;

/// <summary>
/// Copies files from and to a process task, with tar in the task: it sees the task's files, with the permissions of its user.
/// </summary>
/// <param name="run">Starts a command in the task.</param>
internal sealed class ProcessFiles(Func<ExecRequest, Task<IExecProcess>> run)
{
    private const int MaxErrorBytes = 2000;
    private const int PieceBytes = 64 * 1024;
    private const string Test = """[ -d "$0" ] && exit 2; [ -e "$0" ]""";

    public async Task<PathKind> StatAsync(string path, CancellationToken ct) =>
        await RunAsync(["/bin/sh", "-c", Test, path], null, null, ct) switch
        {
            (0, _) => PathKind.File,
            (2, _) => PathKind.Directory,
            _ => PathKind.Nothing,
        };

    public async Task ArchiveAsync(string path, Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        string full = Path.TrimEndingDirectorySeparator(path);
        string directory = Path.GetDirectoryName(full) ?? "/";
        string name = Path.GetFileName(full) is { Length: > 0 } last ? last : ".";
        Check(path, await RunAsync(["tar", "-C", directory, "-cf", "-", "--", name], null, write, ct));
    }

    public async Task ExtractAsync(string directory, Stream archive, CancellationToken ct) =>
        Check(directory, await RunAsync(["tar", "-C", directory, "-xf", "-"], archive, null, ct));

    private static void Check(string path, (int ExitCode, string Errors) end)
    {
        if (end.ExitCode != 0)
        {
            throw new TaskRejectedException($"{path}: {(end.Errors.Length > 0 ? end.Errors : $"tar exited with {end.ExitCode}")}");
        }
    }

    private async Task<(int ExitCode, string Errors)> RunAsync(
        string[] command, Stream? input, Func<ReadOnlyMemory<byte>, ValueTask>? output, CancellationToken ct)
    {
        await using IExecProcess process = await run(new ExecRequest { Command = { command }, Dir = "/" });
        Task feeding = FeedAsync(process, input, ct);
        var errors = new MemoryStream();
        int exitCode = await process.ReadAsync(
            async (isError, piece) =>
            {
                if (!isError && output is not null)
                {
                    await output(piece);
                }
                else if (errors.Length < MaxErrorBytes)
                {
                    errors.Write(piece.Span);
                }
            },
            ct);
        await feeding;
        return (exitCode, Encoding.UTF8.GetString(errors.ToArray()).Trim());
    }

    private static async Task FeedAsync(IExecProcess process, Stream? input, CancellationToken ct)
    {
        try
        {
            byte[] piece = new byte[PieceBytes];
            int read;
            while (input is not null && (read = await input.ReadAsync(piece, ct)) > 0)
            {
                await process.WriteAsync(piece.AsMemory(0, read), ct);
            }

            await process.EndInputAsync(ct);
        }
        catch (IOException)
        {
            // The command has ended; its exit code and errors say why.
        }
    }
}
