using System.Net;
using System.Text.Json.Nodes;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Copies files from and to a container, with the engine's archive calls (source: docs.docker.com, Engine API, "Archive").
/// </summary>
internal sealed class ContainerFiles(EngineClient engine, string container)
{
    private const string StatHeader = "X-Docker-Container-Path-Stat";
    private const int PieceBytes = 64 * 1024;
    private const int MaxLinks = 40;

    // Bits of Go's file mode.
    private const uint DirectoryBit = 1u << 31;
    private const uint LinkBit = 1u << 27;

    public async Task<PathKind> StatAsync(string path, CancellationToken ct)
    {
        for (int i = 0; i < MaxLinks; i++)
        {
            string? header = await TranslateAsync(() => engine.HeadAsync(Archive(path), StatHeader, ct));
            if (header is null)
            {
                return PathKind.Nothing;
            }

            JsonObject stat = JsonNode.Parse(Convert.FromBase64String(header))!.AsObject();
            uint mode = stat["mode"]!.GetValue<uint>();
            if ((mode & LinkBit) == 0)
            {
                return (mode & DirectoryBit) != 0 ? PathKind.Directory : PathKind.File;
            }

            path = stat["linkTarget"]!.GetValue<string>();
        }

        throw new TaskRejectedException($"{path}: too many levels of symbolic links");
    }

    public async Task ArchiveAsync(string path, Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        using HttpResponseMessage response = await TranslateAsync(() => engine.StreamAsync(Archive(path), ct));
        await using Stream archive = await response.Content.ReadAsStreamAsync(ct);
        byte[] piece = new byte[PieceBytes];
        int read;
        while ((read = await archive.ReadAsync(piece, ct)) > 0)
        {
            await write(piece.AsMemory(0, read));
        }
    }

    public Task ExtractAsync(string directory, Stream archive, CancellationToken ct) => TranslateAsync(async () =>
    {
        await engine.PutAsync(Archive(directory), archive, ct);
        return true;
    });

    private string Archive(string path) => $"/containers/{Uri.EscapeDataString(container)}/archive?path={Uri.EscapeDataString(path)}";

    private static async Task<T> TranslateAsync<T>(Func<Task<T>> request)
    {
        try
        {
            return await request();
        }
        catch (EngineException e)
        {
            throw new TaskRejectedException(e.Message, e);
        }
    }
}
