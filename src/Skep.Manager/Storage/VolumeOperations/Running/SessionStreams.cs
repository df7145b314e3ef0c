using Google.Protobuf;
using Skep.Api;
using Skep.Storage;

namespace Skep.Manager.VolumeOperations;

/// <summary>Converts between streams and the data of sessions.</summary>
internal static class SessionStreams
{
    public static DataSource SourceOf(Func<Stream, CancellationToken, Task> write) =>
        (sink, ct) => StreamPipe.RunAsync(write, (source, token) => SendAsync(source, sink, token), ct);

    public static Task ReadAsync(this DataSource source, Func<Stream, CancellationToken, Task> read, CancellationToken ct) =>
        StreamPipe.RunAsync(source.WriteToAsync, read, ct);

    public static Task WriteToAsync(this DataSource source, Stream target, CancellationToken ct) =>
        source((data, token) => target.WriteAsync(data.Memory, token), ct);

    private static async Task SendAsync(Stream source, DataSink sink, CancellationToken ct)
    {
        byte[] buffer = new byte[VolumeBackups.ChunkBytes];
        for (int read = await source.ReadAsync(buffer, ct); read > 0; read = await source.ReadAsync(buffer, ct))
        {
            await sink(ByteString.CopyFrom(buffer, 0, read), ct);
        }
    }
}
