namespace Skep.Acceptance.Streams;

/// <summary>kcat, the command line on librdkafka.</summary>
public sealed class Client_kcat(OneBroker broker) : IAsyncDisposable
{
    public ValueTask DisposeAsync() => new(broker.TellAsync());

    [Theory]
    [InlineData("none")]
    [InlineData("gzip")]
    [InlineData("snappy")]
    [InlineData("lz4")]
    [InlineData("zstd")]
    public async Task What_goes_in_comes_out(string codec)
    {
        await KcatAsync(
            "key:value\nother:\n", "-P", "-t", codec, "-z", codec, "-K:", "-Z", "-H", "trace=1", "-X", "enable.idempotence=true");
        Assert.Equal(
            "0 key=value trace=1\n1 other=NULL trace=1\n",
            await KcatAsync("", "-C", "-t", codec, "-e", "-q", "-Z", "-f", "%o %k=%s %h\\n"));
    }

    [Fact]
    public async Task The_broker_and_its_topics_are_listed()
    {
        await KcatAsync("one\n", "-P", "-t", "listed");
        string listed = await KcatAsync("", "-L", "-t", "listed");
        Assert.Contains($"broker 1 at {await broker.AddressAsync()} (controller)", listed, StringComparison.Ordinal);
        Assert.Contains("partition 0, leader 1, replicas: 1, isrs: 1", listed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lines_that_swarmctl_writes_without_keys_have_none()
    {
        await KcatAsync("one\n", "-P", "-t", "keyless");
        _ = (await Shell.RunAsync(
            Programs.Swarmctl, ["streams", "produce", "keyless", "--server", await broker.AddressAsync()], "two\n")).Ok;
        Assert.Equal("NULL=one\nNULL=two\n", await KcatAsync("", "-C", "-t", "keyless", "-e", "-q", "-Z", "-f", "%k=%s\\n"));
    }

    [Fact]
    public async Task A_group_reads_each_record_once()
    {
        await KcatAsync("one\ntwo\n", "-P", "-t", "group");
        Assert.Equal("one\ntwo\n", await KcatAsync("", "-G", "kcat", "-e", "-q", "-X", "auto.offset.reset=earliest", "group"));
        await KcatAsync("three\n", "-P", "-t", "group");
        Assert.Equal("three\n", await KcatAsync("", "-G", "kcat", "-e", "-q", "-X", "auto.offset.reset=earliest", "group"));
    }

    [Fact]
    public async Task A_transactional_id_that_is_too_long_is_refused_immediately_with_the_reason()
    {
        Said said = await RunAsync("one\n", "-P", "-t", "transactions", "-X", $"transactional.id={new string('x', 250)}");
        Assert.NotEqual(0, said.Exit);
        Assert.Contains("expected 1 to 249", said.Errors, StringComparison.Ordinal);
    }

    private async Task<string> KcatAsync(string input, params string[] arguments) => (await RunAsync(input, arguments)).Ok;

    private async Task<Said> RunAsync(string input, params string[] arguments)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/kcat"), "/usr/bin/kcat is not here: apt-get install kcat");
        return await Shell.RunAsync("/usr/bin/kcat", ["-b", await broker.AddressAsync(), .. arguments], input);
    }
}
