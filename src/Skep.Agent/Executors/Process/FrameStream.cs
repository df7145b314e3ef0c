using System.Buffers.Binary;
using System.Net.Sockets;
using Skep.Supervisor.Protocol;

namespace Skep.Agent.Executors.Process;

/// <summary>A received frame.</summary>
internal readonly record struct Frame(FrameKind Kind, uint RequestId, ReadOnlyMemory<byte> Payload);

/// <summary>Sends and receives frames on a socket. Only one reader at a time; writers wait for each other.</summary>
internal sealed class FrameStream(Socket socket) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1, 1);
    private byte[] _buffer = new byte[16 * 1024];
    private int _at;
    private int _length;

    /// <summary>Introduces the agent to the supervisor, and returns the supervisor's response.</summary>
    /// <param name="watch">Whether to receive every change of every task.</param>
    /// <exception cref="SupervisorUnavailableException">The supervisor uses another protocol version.</exception>
    public async Task<Welcome> GreetAsync(bool watch, CancellationToken ct)
    {
        await WriteAsync(FrameKind.Hello, 0, w =>
        {
            w.U32(Wire.Magic);
            w.U16(Wire.Version);
            w.Flag(watch);
        }, ct);
        Frame frame = await ReadAsync(ct) ?? throw new SupervisorGoneException();
        if (frame.Kind != FrameKind.Welcome)
        {
            throw new WireException($"expected a welcome, received {frame.Kind}");
        }
        Welcome welcome = Read(frame);
        return welcome.Version == Wire.Version
            ? welcome
            : throw new SupervisorUnavailableException(
                $"the running supervisor (pid {welcome.Pid}) uses protocol version {welcome.Version}, but this node uses version "
                + $"{Wire.Version}. The supervisor exits after its last task has ended: drain the node, then start it again");

        static Welcome Read(Frame frame)
        {
            var r = new WireReader(frame.Payload.Span);
            return Welcome.Read(ref r);
        }
    }

    public async Task WriteAsync(FrameKind kind, uint requestId, Action<WireWriter> payload, CancellationToken ct)
    {
        var writer = new WireWriter();
        int start = writer.BeginFrame(kind, requestId);
        payload(writer);
        writer.EndFrame(start);
        if (writer.Length - Wire.LengthBytes > Wire.MaxFrameBytes)
        {
            throw new SupervisorException(
                ReplyCode.BadRequest,
                $"the task is too large for the supervisor: {writer.Length} bytes; the maximum is {Wire.MaxFrameBytes}");
        }
        byte[] bytes = writer.ToArray();
        await _turn.WaitAsync(ct);
        try
        {
            // A partial frame would make the stream unusable, so once begun a frame is sent completely.
            for (int sent = 0; sent < bytes.Length;)
            {
                sent += await socket.SendAsync(bytes.AsMemory(sent), SocketFlags.None, CancellationToken.None);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new SupervisorGoneException();
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the next frame; null at the end. Its payload is valid until the next call.</summary>
    public async Task<Frame?> ReadAsync(CancellationToken ct)
    {
        while (true)
        {
            if (_length - _at >= Wire.LengthBytes)
            {
                uint length = BinaryPrimitives.ReadUInt32LittleEndian(_buffer.AsSpan(_at));
                if (length is < Wire.HeadBytes or > Wire.MaxFrameBytes)
                {
                    throw new WireException($"invalid frame size: {length} bytes");
                }
                if (_length - _at >= Wire.LengthBytes + length)
                {
                    Memory<byte> body = _buffer.AsMemory(_at + Wire.LengthBytes, (int)length);
                    _at += Wire.LengthBytes + (int)length;
                    return new Frame(
                        (FrameKind)body.Span[0], BinaryPrimitives.ReadUInt32LittleEndian(body.Span[1..]), body[Wire.HeadBytes..]);
                }
                EnsureCapacity(Wire.LengthBytes + (int)length);
            }
            else
            {
                EnsureCapacity(Wire.LengthBytes);
            }
            int count;
            try
            {
                count = await socket.ReceiveAsync(_buffer.AsMemory(_length), SocketFlags.None, ct);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return null;
            }
            if (count == 0)
            {
                return null;
            }
            _length += count;
        }
    }

    /// <summary>
    /// Closes the connection. It does not release the lock of waiting writers: they find the socket closed and report that.
    /// </summary>
    public void Dispose() => socket.Dispose();

    private void EnsureCapacity(int frameBytes)
    {
        if (_at > 0)
        {
            _buffer.AsSpan(_at, _length - _at).CopyTo(_buffer);
            _length -= _at;
            _at = 0;
        }
        if (_buffer.Length < frameBytes || _length == _buffer.Length)
        {
            Array.Resize(ref _buffer, Math.Max(frameBytes, _buffer.Length * 2));
        }
    }
}
