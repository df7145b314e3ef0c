using System.IO.Pipelines;
using Grpc.Core;
using Skep.Agent.Executors;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Copies files from or to a task as a tar archive.</summary>
/// <param name="stateDirectory">Holds an archive until it is complete.</param>
/// <param name="stopping">Ends with the agent.</param>
internal sealed class CopyConnection(string stateDirectory, TimeProvider time, CancellationToken stopping)
{
    // An extraction that has begun continues without its client, because stopping it would truncate a file.
    private static readonly TimeSpan TimeWithoutClient = TimeSpan.FromMinutes(30);

    public async Task<ConnectionEnd> CarryAsync(
        IController controller, CopyRequest request, bool compress, ClientFrames client, IClientStreamWriter<TaskFrame> responses)
    {
        if (controller is not IFileController files)
        {
            return new ConnectionEnd { Error = "files cannot be copied from or to tasks of this kind" };
        }

        if (!request.IntoTask)
        {
            using var output = new TaskOutput(responses, compress);
            await files.ArchiveAsync(request.Path, async piece => await output.WriteAsync(piece, client.Gone), client.Gone);
            return new ConnectionEnd();
        }

        PathKind kind = await files.StatAsync(request.Path, client.Gone);
        await responses.WriteAsync(
            new TaskFrame { File = new() { Exists = kind != PathKind.Nothing, IsFolder = kind == PathKind.Directory } }, client.Gone);
        var archive = new Pipe();
        _ = client.ReadAsync(async frame =>
        {
            if (frame.FrameCase == ClientFrame.FrameOneofCase.Input)
            {
                await archive.Writer.WriteAsync(frame.Input.Memory, client.Gone);
            }
            else if (frame.InputEnded)
            {
                await archive.Writer.CompleteAsync();
            }
        });
        string directory = kind == PathKind.Directory
            ? request.Path
            : Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(request.Path)) ?? "/";
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var extracting = CancellationTokenSource.CreateLinkedTokenSource(stopping, timeout.Token);
        await using CancellationTokenRegistration countdown = client.Gone.Register(() => timeout.CancelAfter(TimeWithoutClient));
        try
        {
            await ArchiveSpool.In(stateDirectory).ExtractAsync(
                archive.Reader.AsStream(), (source, ct) => files.ExtractAsync(directory, source, ct), client.Gone, extracting.Token);
        }
        finally
        {
            await archive.Reader.CompleteAsync();
        }

        return new ConnectionEnd();
    }
}
