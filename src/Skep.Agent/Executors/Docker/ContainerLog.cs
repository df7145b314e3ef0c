using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Reads a container's log. Without a terminal the engine sends frames (stream, 3 zero bytes, length, line), and with one it sends plain
/// lines. In both cases each line starts with its time.
/// </summary>
internal sealed class ContainerLog(EngineClient engine, string container, bool hasTerminal)
{
    private const int FrameHeaderSizeBytes = 8;
    private const int MaxTimeSizeBytes = 40;
    private const int MaxFrameSizeBytes = 1024 * 1024;

    // The engine splits longer lines into pieces of this size, each with its own time.
    private const int PieceSizeBytes = 16 * 1024;

    public async Task ReadAsync(
        LogSubscriptionOptions options, Func<LogMessage, CancellationToken, ValueTask> publish, CancellationToken ct)
    {
        using HttpResponseMessage response = await engine.StreamAsync(PathFor(options), ct);
        var reader = PipeReader.Create(await response.Content.ReadAsStreamAsync(ct));

        // A positive tail counts from the beginning of the log, which the engine does not support.
        long skip = Math.Max(0, options.Tail);
        while (await NextAsync(reader, ct) is { } message)
        {
            if (skip > 0)
            {
                skip--;
                continue;
            }

            await publish(message, ct);
        }
    }

    private string PathFor(LogSubscriptionOptions options)
    {
        bool all = options.Streams.Count == 0;
        StringBuilder path = new StringBuilder($"/containers/{Uri.EscapeDataString(container)}/logs?timestamps=1")
            .Append(all || options.Streams.Contains(LogStream.Stdout) ? "&stdout=1" : "")
            .Append(all || options.Streams.Contains(LogStream.Stderr) ? "&stderr=1" : "")
            .Append(options.Follow ? "&follow=1" : "");
        if (options.Tail < 0)
        {
            path.Append(CultureInfo.InvariantCulture, $"&tail={-options.Tail - 1}");
        }

        if (options.Since is { } since)
        {
            path.Append(CultureInfo.InvariantCulture, $"&since={since.Seconds}.{since.Nanos:D9}");
        }

        return path.ToString();
    }

    private async Task<LogMessage?> NextAsync(PipeReader reader, CancellationToken ct)
    {
        if (hasTerminal)
        {
            return await PieceAsync(reader, ct);
        }

        ReadResult header = await reader.ReadAtLeastAsync(FrameHeaderSizeBytes, ct);
        if (header.Buffer.Length < FrameHeaderSizeBytes)
        {
            return null;
        }

        (LogStream stream, int size) = Header(header.Buffer.Slice(0, FrameHeaderSizeBytes));
        reader.AdvanceTo(header.Buffer.GetPosition(FrameHeaderSizeBytes));
        ReadResult frame = await reader.ReadAtLeastAsync(size, ct);
        if (frame.Buffer.Length < size)
        {
            return null;
        }

        byte[] content = new byte[size];
        System.Buffers.BuffersExtensions.CopyTo(frame.Buffer.Slice(0, size), content);
        reader.AdvanceTo(frame.Buffer.GetPosition(size));
        return Message(stream, content);
    }

    private static (LogStream Stream, int SizeBytes) Header(System.Buffers.ReadOnlySequence<byte> bytes)
    {
        Span<byte> header = stackalloc byte[FrameHeaderSizeBytes];
        System.Buffers.BuffersExtensions.CopyTo(bytes, header);
        uint size = BinaryPrimitives.ReadUInt32BigEndian(header[4..]);
        if (header[0] > 3 || size > MaxFrameSizeBytes)
        {
            throw new InvalidDataException(
                $"the engine's log contains a frame for stream {header[0]} with {size} bytes; expected stream 0 to 3 and at most "
                + $"{MaxFrameSizeBytes} bytes");
        }

        return (header[0] == 2 ? LogStream.Stderr : LogStream.Stdout, (int)size);
    }

    /// <summary>
    /// Reads a line of a terminal's log, or a piece of a long one. There are no frames, so only the size of a piece shows where the next
    /// one begins, with its time in the middle of the line.
    /// </summary>
    internal static async Task<LogMessage?> PieceAsync(PipeReader reader, CancellationToken ct)
    {
        while (true)
        {
            ReadResult read = await reader.ReadAsync(ct);
            ReadOnlySequence<byte> near = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MaxTimeSizeBytes + PieceSizeBytes));
            SequencePosition? newline = System.Buffers.BuffersExtensions.PositionOf(near, (byte)'\n');
            if (newline is null && near.Length < MaxTimeSizeBytes + PieceSizeBytes && !read.IsCompleted)
            {
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            byte[] bytes = System.Buffers.BuffersExtensions.ToArray(newline is { } end ? near.Slice(0, near.GetPosition(1, end)) : near);
            LogMessage message = Message(LogStream.Stdout, bytes);
            int beyond = Math.Max(0, message.Data.Length - PieceSizeBytes);
            if (beyond > 0)
            {
                message.Data = ByteString.CopyFrom(message.Data.Span[..PieceSizeBytes]);
            }

            reader.AdvanceTo(read.Buffer.GetPosition(bytes.Length - beyond));
            return bytes.Length > 0 ? message : null;
        }
    }

    private static LogMessage Message(LogStream stream, ReadOnlySpan<byte> line)
    {
        int space = line.IndexOf((byte)' ');
        var message = new LogMessage { Stream = stream };
        if (space is > 0 and < MaxTimeSizeBytes && Time(Encoding.ASCII.GetString(line[..space])) is { } time)
        {
            message.Timestamp = time;
            message.Data = ByteString.CopyFrom(line[(space + 1)..]);
        }
        else
        {
            message.Data = ByteString.CopyFrom(line);
        }

        return message;
    }

    // With nanoseconds, which .NET's own types cannot represent.
    private static Timestamp? Time(string text)
    {
        if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time))
        {
            return null;
        }

        var timestamp = Timestamp.FromDateTimeOffset(time);
        int dot = text.IndexOf('.', StringComparison.Ordinal);
        if (dot > 0)
        {
            string digits = new string([.. text[(dot + 1)..].TakeWhile(char.IsAsciiDigit).Take(9)]).PadRight(9, '0');
            timestamp.Nanos = int.Parse(digits, CultureInfo.InvariantCulture);
        }

        return timestamp;
    }
}
