using System.Buffers.Binary;
using System.Text;
using Skep.Kafka;
using Skep.Streams.Brokers;

namespace Skep.Streams.Tests.Brokers;

/// <summary>How requests are truncated out of what a connection brings.</summary>
public sealed class Frames_of_a_connection
{
    private const int MaxBytes = 1_000_000;

    [Fact]
    public async Task Come_in_pieces()
    {
        byte[] bytes = [.. Frame("one"), .. Frame(""), .. Frame("three")];

        Assert.Equal(["one", "", "three"], await ReadAll([.. bytes.Select(static b => new[] { b })]));
    }

    [Fact]
    public async Task Come_several_at_once()
    {
        using var frames = new FrameReader(new Pieces([.. Frame("one"), .. Frame("two"), 0, 0]), MaxBytes);

        Assert.Equal("one", Text(await frames.NextAsync(default)));
        Assert.True(frames.HasNext);
        Assert.Equal("two", Text(await frames.NextAsync(default)));
        Assert.False(frames.HasNext);
        Assert.Null(await frames.NextAsync(default));
    }

    [Fact]
    public async Task Are_reassembled_however_they_are_split()
    {
        foreach (int seed in Seeds.Take(20))
        {
            var random = new Random(seed);
            string[] sent = [.. Enumerable.Range(0, 40).Select(i => new string((char)('a' + (i % 26)), Length(random)))];
            byte[] bytes = [.. sent.SelectMany(Frame)];
            var pieces = new List<byte[]>();
            for (int at = 0; at < bytes.Length; at += pieces[^1].Length)
            {
                pieces.Add(bytes[at..Math.Min(bytes.Length, at + 1 + Length(random))]);
            }

            Assert.Equal(sent, await ReadAll([.. pieces]));
        }
    }

    [Theory]
    [InlineData(MaxBytes + 1)]
    [InlineData(-1)]
    [InlineData(int.MinValue)]
    [InlineData(0x47455420)] // "GET ": a browser
    public async Task Are_refused_by_their_length(int length)
    {
        byte[] bytes = new byte[100];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        using var frames = new FrameReader(new Pieces(bytes), MaxBytes);

        await Assert.ThrowsAsync<KafkaFormatException>(async () => await frames.NextAsync(default));
    }

    [Fact]
    public async Task Get_buffer_space_as_their_bytes_arrive()
    {
        const int Length = 64 * 1024 * 1024;
        byte[] begin = new byte[1000];
        BinaryPrimitives.WriteInt32BigEndian(begin, Length);
        var pieces = new Pieces(begin, new byte[100_000], new byte[200_000]);
        using var frames = new FrameReader(pieces, Length);

        Assert.Null(await frames.NextAsync(default));

        Assert.InRange(pieces.MaxRoom, 100_000, 1024 * 1024);
    }

    [Fact]
    public async Task Leave_no_large_buffer_at_a_connection_at_rest()
    {
        var pieces = new Pieces(Frame(new string('a', 500_000)), Frame("b"));
        using var frames = new FrameReader(pieces, MaxBytes);
        await frames.NextAsync(default);

        Assert.Equal("b", Text(await frames.NextAsync(default)));

        Assert.True(pieces.WasAskedWithoutRoom);
    }

    private static int Length(Random random) => random.Next(4) switch
    {
        0 => 0,
        1 => random.Next(10),
        2 => random.Next(5_000),
        _ => random.Next(90_000),
    };

    private static async Task<string[]> ReadAll(params byte[][] pieces)
    {
        using var frames = new FrameReader(new Pieces(pieces), MaxBytes);
        var read = new List<string>();
        while (await frames.NextAsync(default) is { } frame)
        {
            read.Add(Text(frame));
        }

        return [.. read];
    }

    private static byte[] Frame(string text)
    {
        byte[] frame = new byte[4 + text.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, text.Length);
        Encoding.ASCII.GetBytes(text, frame.AsSpan(4));
        return frame;
    }

    private static string Text(Memory<byte>? frame) => Encoding.ASCII.GetString(frame!.Value.Span);

    // A connection that brings its bytes in these pieces, and notes how much room there is for them.
    private sealed class Pieces(params byte[][] pieces) : MemoryStream
    {
        private int _next;
        private int _at;

        public int MaxRoom { get; private set; }

        public bool WasAskedWithoutRoom { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            MaxRoom = Math.Max(MaxRoom, buffer.Length);
            if (buffer.IsEmpty || _next == pieces.Length)
            {
                WasAskedWithoutRoom |= buffer.IsEmpty;
                return new ValueTask<int>(0);
            }

            int count = Math.Min(buffer.Length, pieces[_next].Length - _at);
            pieces[_next].AsMemory(_at, count).CopyTo(buffer);
            _at += count;
            if (_at == pieces[_next].Length)
            {
                (_next, _at) = (_next + 1, 0);
            }

            return new ValueTask<int>(count);
        }
    }
}
