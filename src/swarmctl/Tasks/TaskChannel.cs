using System.IO.Compression;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary>A bidirectional byte stream to a task's port, files or display.</summary>
internal sealed class TaskChannel : IDisposable
{
    /// <summary>The chunk size for reading files and sockets.</summary>
    public const int PieceBytes = 64 * 1024;

    private readonly CancellationTokenSource _closing;
    private readonly AsyncDuplexStreamingCall<ClientFrame, TaskFrame> _call;
    private readonly FrameStream _frames;

    private TaskChannel(CancellationTokenSource closing, AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call)
    {
        (_closing, _call) = (closing, call);
        _frames = new FrameStream(call.ResponseStream, closing.Token);
    }

    /// <summary>The bytes that come from the task. The stream ends with the connection; then <see cref="Error"/> says why.</summary>
    public Stream Output => _frames;

    /// <summary>The error that ended the connection; empty after a normal end.</summary>
    public string Error => _frames.Error;

    /// <summary>Whether it ended without an end frame from the task's node.</summary>
    public bool IsBroken => _frames.IsBroken;

    public static async Task<TaskChannel> OpenAsync(Session s, ConnectionRequest request, CancellationToken ct)
    {
        var closing = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var client = new TaskConnections.TaskConnectionsClient(s.Connection.Invoker);
        var options = new CallOptions(cancellationToken: closing.Token);
        AsyncDuplexStreamingCall<ClientFrame, TaskFrame> call = request.KindCase switch
        {
            ConnectionRequest.KindOneofCase.Port => client.Forward(options),
            ConnectionRequest.KindOneofCase.Copy => client.Copy(options),
            _ => client.Look(options),
        };
        var channel = new TaskChannel(closing, call);
        try
        {
            await call.RequestStream.WriteAsync(new ClientFrame { Request = request }, ct);
            return channel;
        }
        catch
        {
            channel.Dispose();
            throw;
        }
    }

    /// <summary>The rest of the output, which the task sends compressed.</summary>
    public Stream Decompressed() => new DeflateStream(_frames, CompressionMode.Decompress, leaveOpen: true);

    /// <summary>The node's information about the destination path: the first response to a copy into the task.</summary>
    public async Task<PathInfo> PathInfoAsync(CancellationToken ct) =>
        await _call.ResponseStream.MoveNext(ct) && _call.ResponseStream.Current is { File: { } file }
            ? file
            : throw new UserException(_call.ResponseStream.Current?.End?.Error ?? "the connection to the task was lost; try again");

    /// <summary>Sends bytes to the task. Their memory may be used again afterwards.</summary>
    public Task SendAsync(ReadOnlyMemory<byte> piece, CancellationToken ct) =>
        _call.RequestStream.WriteAsync(new ClientFrame { Input = UnsafeByteOperations.UnsafeWrap(piece) }, ct);

    /// <summary>Signals the end of the input.</summary>
    public Task EndInputAsync(CancellationToken ct) => _call.RequestStream.WriteAsync(new ClientFrame { InputEnded = true }, ct);

    /// <summary>Sends a stream to its end.</summary>
    public async Task SendAllAsync(Stream from, CancellationToken ct)
    {
        byte[] piece = new byte[PieceBytes];
        int read;
        while ((read = await from.ReadAsync(piece, ct)) > 0)
        {
            await SendAsync(piece.AsMemory(0, read), ct);
        }
        await EndInputAsync(ct);
    }

    /// <summary>Closes the connection, even before the first response.</summary>
    public void Dispose()
    {
        _closing.Cancel();
        _call.Dispose();
        _frames.Dispose();
        _closing.Dispose();
    }

    /// <summary>The bytes in the frames of a call.</summary>
    private sealed class FrameStream(IAsyncStreamReader<TaskFrame> frames, CancellationToken closing) : ReadOnlyStream
    {
        private ReadOnlyMemory<byte> _piece;
        private bool _hasEnded;

        public string Error { get; private set; } = "";

        public bool IsBroken { get; private set; }

        public override int Read(Span<byte> buffer) => throw new NotSupportedException("frames are only read asynchronously");

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (_piece.IsEmpty && !_hasEnded)
            {
                if (!await frames.MoveNext(closing))
                {
                    (_hasEnded, IsBroken, Error) = (true, true, "the connection to the task was lost; try again");
                }
                else if (frames.Current.FrameCase == TaskFrame.FrameOneofCase.End)
                {
                    (_hasEnded, Error) = (true, frames.Current.End.Error);
                }
                else
                {
                    _piece = frames.Current.Output.Memory;
                }
            }
            int count = Math.Min(buffer.Length, _piece.Length);
            _piece[..count].CopyTo(buffer);
            _piece = _piece[count..];
            return count;
        }
    }
}
