using System.IO.Pipes;
using System.Text;
using Swarmctl.Connection;
using Swarmctl.Output;
using Swarmctl.Sketches.Reading;
using static Swarmctl.Tests.Sketches.SketchRun;

namespace Swarmctl.Tests.Sketches;

/// <summary><c>sketch bloom --against</c> between other programs, and beside others that use the same filter.</summary>
public sealed class Filters_in_pipes : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-filter-").FullName;

    private string Filter => Path.Combine(_directory, "filter");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_key_is_printed_before_the_next_line_is_read()
    {
        await OutputAsync("a\nc\n", "sketch", "bloom", "-o", Filter);
        using var keys = new MemoryStream();
        var seen = new List<string>();
        using var input = new Steps(["a\nb\n", "c", "\n"], () => seen.Add(Encoding.UTF8.GetString(keys.ToArray())));
        Assert.Equal("a\nc\n", (await RunAsync(input, keys, "sketch", "bloom", "--against", Filter)).Output);
        Assert.Equal(["", "a\n", "a\n", "a\nc\n"], seen);
    }

    [Fact]
    public async Task The_command_ends_when_nobody_reads_its_output()
    {
        await OutputAsync("a\n", "sketch", "bloom", "-o", Filter);
        int reads = 0;
        using var input = new Steps(Enumerable.Repeat("a\n", 1000), () => reads++);
        var around = new CommandEnvironment
        {
            Input = input,
            Output = TextWriter.Null,
            Error = TextWriter.Null,
            ErrorIsTerminal = static () => false,
            KeyOutput = static () => new Gone(),
        };
        Assert.True(
            Posix.IsBrokenPipe(
                await Assert.ThrowsAsync<IOException>(() => CommandTree.RunAsync(["sketch", "bloom", "--against", Filter], around))));
        Assert.Equal(1, reads);
    }

    [Fact]
    public void A_reader_that_goes_away_ends_the_wait_for_a_line()
    {
        using var input = new AnonymousPipeServerStream(PipeDirection.Out);
        using var output = new AnonymousPipeServerStream(PipeDirection.In);
        int reading = Descriptor(input), writing = Descriptor(output);
        input.Write("a\n"u8);
        Posix.WaitForInput(reading, writing);
        using var silent = new AnonymousPipeServerStream(PipeDirection.Out);
        output.Dispose();
        Assert.True(Posix.IsBrokenPipe(Assert.Throws<IOException>(() => Posix.WaitForInput(Descriptor(silent), writing))));
        Assert.True(Posix.IsBrokenPipe(Assert.Throws<IOException>(() => new DescriptorStream(writing).Write("a"u8))));

        static int Descriptor(AnonymousPipeServerStream pipe) => (int)pipe.ClientSafePipeHandle.DangerousGetHandle();
    }

    [Fact]
    public async Task Two_commands_that_add_keys_at_once_lose_none()
    {
        await OutputAsync("a\n", "sketch", "bloom", "-o", Filter);
        int reads = 0;

        // While the first waits for its second line, another learns from the beginning to the end.
        using var input = new Steps(["b\n", "c\n"], () =>
        {
            if (++reads == 2)
            {
                Assert.Equal(
                    "d\n", OutputAsync("d\n", "sketch", "bloom", "--against", Filter, "--invert", "--learn").GetAwaiter().GetResult());
            }
        });
        Assert.Equal(
            "b\nc\n", (await RunAsync(input, new MemoryStream(), "sketch", "bloom", "--against", Filter, "--invert", "--learn")).Output);
        Assert.Equal("a\nb\nc\nd\n", await OutputAsync("a\nb\nc\nd\ne\n", "sketch", "bloom", "--against", Filter));
    }

    [Fact]
    public async Task A_filter_that_holds_more_than_it_was_made_for_says_how_wrong_it_is()
    {
        string few = string.Concat(Enumerable.Range(0, 1000).Select(static i => $"{i}\n")), many = string.Concat(
            Enumerable.Range(0, 5000).Select(static i => $"{i}\n"));
        await OutputAsync(few, "sketch", "bloom", "-o", Filter, "--keys", "1000");
        string made = (await RunAsync(
            Encoding.UTF8.GetBytes(many), "sketch", "bloom", "-o", Path.Combine(_directory, "full"), "--keys", "1000")).Error;
        Assert.Matches(
            @"^Warning: the filter was sized for 1,000 keys and holds (4,9|5,0)\d\d or more: its false-positive rate is 8\d\.\d\d ?%, not 1\.00 ?%; create it again with --keys (49|50)\d\d\n$",
            made);
        string learnt = (await RunAsync(Encoding.UTF8.GetBytes(many), "sketch", "bloom", "--against", Filter, "--learn")).Error;
        Assert.Matches("^Warning: .*filter holds [45],.* false-positive rate is [678]", learnt);
        Assert.StartsWith("Warning: ", (await RunAsync([], "sketch", "bloom", "--against", Filter)).Error, StringComparison.Ordinal);
        Assert.Equal("", (await RunAsync([], "sketch", "bloom", "--against", Filter, "--rate", "0.9")).Error);
    }

    [Theory]
    [InlineData("\n", "the key probably does not exist in Redis")]
    [InlineData("\"HYLL\\x01\\x00\"\n", "redis-cli --raw GET")]
    [InlineData("SFlMTAEAAAA=\n", "base64 -d")]
    [InlineData("WRONGTYPE Operation against a key holding the wrong kind of value\n", "a Redis reply")]
    public async Task What_is_left_of_a_sketch_of_Redis_says_how_to_get_it_whole(string text, string remedy)
    {
        await File.WriteAllTextAsync(Filter, text);
        Assert.Contains(remedy, await ErrorAsync("", "sketch", "merge", Filter), StringComparison.Ordinal);
        Assert.Contains(remedy, await ErrorAsync("", "sketch", "distinct", "--from", Filter), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sketch_goes_through_pipes()
    {
        (int exitCode, string sketch, string said) = await RunAsync("a\nb\n"u8.ToArray(), "sketch", "distinct", "-o", "-", "--redis");
        Assert.Equal((0, true), (exitCode, said.StartsWith("Distinct", StringComparison.Ordinal)));
        Assert.StartsWith("HYLL", sketch, StringComparison.Ordinal);
        using var keys = new MemoryStream();
        await RunAsync(new MemoryStream("a\nb\n"u8.ToArray()), keys, "sketch", "distinct", "-o", "-");
        Assert.StartsWith(
            "{\"distinct\":2,",
            (await RunAsync(keys.ToArray(), "sketch", "merge", "-", "--format", "json")).Output,
            StringComparison.Ordinal);
    }

    // Gives one text at a time, and tells before each, and before the end.
    private sealed class Steps(IEnumerable<string> texts, Action before) : ReadOnlyStream
    {
        private readonly Queue<string> _left = new(texts);

        public override int Read(Span<byte> buffer)
        {
            before();
            return _left.TryDequeue(out string? text) ? Encoding.UTF8.GetBytes(text, buffer) : 0;
        }
    }

    private sealed class Gone : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer) => throw new IOException("Broken pipe", 32);

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
    }
}
