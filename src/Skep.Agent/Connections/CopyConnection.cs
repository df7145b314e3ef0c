using System.IO.Pipelines;
using Grpc.Core;
using Skep.Agent.Executors;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Copies files from or to a task as a tar archive.</summary>
internal static class CopyConnection
{
    public static async Task<ConnectionEnd> CarryAsync(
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
        try
        {
            await files.ExtractAsync(directory, archive.Reader.AsStream(), client.Gone);
        }
        finally
        {
            await archive.Reader.CompleteAsync();
        }

        return new ConnectionEnd();
    }
}
