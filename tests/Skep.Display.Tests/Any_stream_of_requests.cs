using static Skep.Display.Tests.RequestText;

namespace Skep.Display.Tests;

/// <summary>Random requests, of which a seed replays any failure.</summary>
public sealed class Any_stream_of_requests
{
    private const int Streams = 300;
    private const int Requests = 200;

    [Fact]
    public void Becomes_as_many_requests_in_whatever_pieces_it_comes()
    {
        foreach (int seed in Seeds.Take(Streams))
        {
            var random = new Random(seed);
            byte[] stream = [.. Enumerable.Range(0, Requests).SelectMany(_ => Any(random))];

            byte[] whole = new FilterUnderTest().Pass(stream);
            byte[] inPieces = InPieces(stream, random);

            Assert.True(whole.AsSpan().SequenceEqual(inPieces), $"seed {seed}: the pieces make a difference");
            Assert.True(Requests == Count(whole), $"seed {seed}: {Count(whole)} of {Requests} requests reach the server");
        }
    }

    [Fact]
    public void Names_nothing_of_others_in_requests_that_draw_or_look()
    {
        byte[] opcodes = [4, 8, 10, 12, 54, 60, 61, 62, 64, 70, 72, 73, 76];
        foreach (int seed in Seeds.Take(Streams))
        {
            var random = new Random(seed);
            byte opcode = opcodes[random.Next(opcodes.Length)];

            byte[] passed = new FilterUnderTest().Pass(Request(opcode, FilterUnderTest.Foreign, FilterUnderTest.Foreign, 0, 0, 0, 0));

            Assert.True(Field(passed, 4) == 0, $"seed {seed}: request {opcode} names a foreign resource");
        }
    }

    [Fact]
    public void Or_of_bytes_that_are_none_ends_with_a_reason()
    {
        foreach (int seed in Seeds.Take(Streams))
        {
            byte[] bytes = new byte[5_000];
            new Random(seed).NextBytes(bytes);
            Exception? end = Record.Exception(() => new FilterUnderTest().Pass(bytes));

            Assert.True(end is null or DisplayException, $"seed {seed}: {end}");
        }
    }

    private static byte[] Any(Random random)
    {
        uint[] ids = [FilterUnderTest.Own + 1, FilterUnderTest.Foreign, FilterUnderTest.Root, 0, 1, (uint)random.Next()];
        uint[] fields = [.. Enumerable.Range(0, random.Next(random.Next(4) == 0 ? 80 : 12)).Select(_ => ids[random.Next(ids.Length)])];
        return Request((byte)random.Next(1, 256), (byte)random.Next(256), fields);
    }

    private static byte[] InPieces(byte[] stream, Random random)
    {
        var filter = new FilterUnderTest();
        var output = new List<byte>();
        for (int at = 0; at < stream.Length;)
        {
            int count = Math.Min(stream.Length - at, random.Next(1, random.Next(2) == 0 ? 8 : 1000));
            output.AddRange(filter.Pass(stream.AsSpan(at, count)));
            at += count;
        }
        return [.. output];
    }

    private static int Count(byte[] requests)
    {
        int count = 0;
        for (int at = 0; at < requests.Length; at += 4 * (requests[at + 2] | (requests[at + 3] << 8)))
        {
            count++;
        }
        return count;
    }
}
