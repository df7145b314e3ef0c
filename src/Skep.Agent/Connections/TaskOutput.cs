using System.IO.Compression;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Sends a task's output to the client, compressed if the client requested it.</summary>
internal sealed class TaskOutput : IDisposable
{
    private readonly IClientStreamWriter<TaskFrame> _responses;
    private readonly MemoryStream? _compressed;
    private readonly DeflateStream? _deflate;

    public TaskOutput(IClientStreamWriter<TaskFrame> responses, bool compress)
    {
        _responses = responses;
        if (compress)
        {
            _compressed = new MemoryStream();
            _deflate = new DeflateStream(_compressed, CompressionLevel.Fastest, leaveOpen: true);
        }
    }

    /// <summary>Sends a chunk and flushes it. The buffer may be reused afterwards.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> piece, CancellationToken ct)
    {
        if (_deflate is not null)
        {
            _compressed!.SetLength(0);
            _deflate.Write(piece.Span);
            _deflate.Flush();
            piece = _compressed.GetBuffer().AsMemory(0, (int)_compressed.Length);
        }

        await _responses.WriteAsync(new TaskFrame { Output = UnsafeByteOperations.UnsafeWrap(piece) }, ct);
    }

    public void Dispose()
    {
        _deflate?.Dispose();
        _compressed?.Dispose();
    }
}
