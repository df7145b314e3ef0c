using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Skep.Raft.Consensus;

namespace Skep.Raft.Transport;

/// <summary>
/// Transfers a snapshot to another member: its message as a frame, its bytes in length-prefixed chunks ending with a zero, and one byte in
/// response once it is on the receiver's disk. The TCP window provides back pressure.
/// </summary>
internal sealed class SnapshotExchange(TimeProvider time, ILogger logger)
{
    private const int ChunkSizeBytes = 256 * 1024;
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private const byte Arrived = 1;
    private const byte NotWanted = 2;

    /// <param name="dial">Opens a stream to it.</param>
    /// <param name="opening">What the stream begins with.</param>
    /// <param name="message">The message that announces the snapshot.</param>
    /// <returns>Whether it is on the other's disk.</returns>
    public async Task<bool> SendAsync(
        ulong to,
        Func<CancellationToken, Task<Stream>> dial,
        byte[] opening,
        ulong group,
        Message message,
        Stream file,
        CancellationToken ct)
    {
        ulong index = message.Snapshot!.Index;
        try
        {
            Stream stream = await dial(ct);
            await using (stream)
            {
                await WriteAsync(stream, opening, group, message, file, ct);
                byte[] response = new byte[1];
                await Deadline.KeepAsync(t => stream.ReadExactlyAsync(response, t), Timeout, time, ct);
                if (response[0] == Arrived)
                {
                    TransportMessages.SnapshotSent(logger, index, group, to);
                }

                return response[0] == Arrived;
            }
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            TransportMessages.SnapshotNotSent(logger, index, group, to, e.Message);
            return false;
        }
    }

    /// <exception cref="InvalidDataException">The stream is not a snapshot, or is from another member than the peer.</exception>
    public async Task ReceiveAsync(Stream stream, ulong from, Func<ulong, IGroupInbox?> groups, CancellationToken ct)
    {
        byte[] head = new byte[Frames.HeadSizeBytes];
        if (await Frames.ReadAsync(stream, head, ct) is not var (group, payload))
        {
            return;
        }

        Message message = MessageCodec.Read(group, payload);
        RaftTransport.CheckSender(message, from);
        if (message is not { Type: MessageType.Snapshot, Snapshot: { } snapshot })
        {
            throw new InvalidDataException($"a snapshot stream started with a message of type {message.Type}");
        }

        bool arrived = groups(group) is { } inbox
            && await inbox.ReceiveSnapshotAsync(snapshot, file => CopyAsync(stream, file, ct))
            && inbox.TryReceive(message);
        if (arrived)
        {
            groups(group)?.Handle();
        }

        await stream.WriteAsync(new[] { arrived ? Arrived : NotWanted }, ct);
        await stream.FlushAsync(ct);
    }

    private async Task WriteAsync(Stream stream, byte[] opening, ulong group, Message message, Stream file, CancellationToken ct)
    {
        var frame = new ArrayBufferWriter<byte>();
        frame.Write(opening);
        Frames.WriteHead(frame.GetSpan(Frames.HeadSizeBytes), group, MessageCodec.SizeOf(message));
        frame.Advance(Frames.HeadSizeBytes);
        MessageCodec.Write(frame, message);
        await stream.WriteAsync(frame.WrittenMemory, ct);

        byte[] chunk = new byte[4 + ChunkSizeBytes];
        int size;
        do
        {
            size = await file.ReadAtLeastAsync(chunk.AsMemory(4), ChunkSizeBytes, throwOnEndOfStream: false, ct);
            BinaryPrimitives.WriteInt32LittleEndian(chunk, size);
            await Deadline.KeepAsync(t => stream.WriteAsync(chunk.AsMemory(0, 4 + size), t), Silence, time, ct);
            if (size is > 0 and < ChunkSizeBytes)
            {
                BinaryPrimitives.WriteInt32LittleEndian(chunk, 0);
                await stream.WriteAsync(chunk.AsMemory(0, 4), ct);
                break;
            }
        }
        while (size > 0);
        await stream.FlushAsync(ct);
    }

    private async Task CopyAsync(Stream from, Stream file, CancellationToken ct)
    {
        byte[] chunk = new byte[ChunkSizeBytes];
        while (true)
        {
            // A silent peer must not block snapshots from others.
            await Deadline.KeepAsync(t => from.ReadExactlyAsync(chunk.AsMemory(0, 4), t), Silence, time, ct);
            int size = BinaryPrimitives.ReadInt32LittleEndian(chunk);
            if (size == 0)
            {
                return;
            }

            if (size is < 0 or > ChunkSizeBytes)
            {
                throw new InvalidDataException($"a snapshot chunk claims {size} bytes; the limit is {ChunkSizeBytes}");
            }

            await Deadline.KeepAsync(t => from.ReadExactlyAsync(chunk.AsMemory(0, size), t), Silence, time, ct);
            await file.WriteAsync(chunk.AsMemory(0, size), ct);
        }
    }
}
