namespace Skep.Acceptance.Streams;

public sealed class A_compacted_topic(OneBroker broker) : IAsyncDisposable
{
    private const string Topic = "latest-values";

    public ValueTask DisposeAsync() => new(broker.TellAsync());

    [Fact]
    public async Task Gives_kcat_the_last_value_of_each_key_at_its_offset_with_every_codec()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/kcat"), "/usr/bin/kcat is not here: apt-get install kcat");
        string[] create =
        [
            "streams", "create", Topic, "--server", await broker.AddressAsync(), "--config", "cleanup.policy=compact",
            "--config", "max.compaction.lag.ms=1", "--config", "delete.retention.ms=0",
        ];
        await Wait.Until("the cluster allows compaction", async () => (await Shell.RunAsync(Programs.Swarmctl, create, "")).Exit == 0);
        string[] codecs = ["none", "gzip", "snappy", "lz4", "zstd"];
        string compressible = new('x', 1000);
        foreach (string codec in codecs)
        {
            _ = (await KcatAsync($"{codec}:{compressible}\n{codec}:new\ndeleted:old\n", "-P", "-K:", "-z", codec, "-H", "trace=1")).Ok;
        }

        _ = (await KcatAsync("deleted:\n", "-P", "-K:", "-Z")).Ok;

        string expected = string.Concat(codecs.Select(static (codec, i) => $"{(3 * i) + 1} {codec}=new trace=1\n"));
        async Task<string> ReadAsync() => (await KcatAsync("", "-C", "-e", "-q", "-X", "check.crcs=true", "-f", "%o %k=%s %h\\n")).Ok;
        await Wait.Until("the topic is compacted", async () => await ReadAsync() == expected, ReadAsync);
        Assert.Contains("failed to validate record", (await KcatAsync("no key\n", "-P")).Errors, StringComparison.Ordinal);
    }

    private async Task<Said> KcatAsync(string input, params string[] arguments) =>
        await Shell.RunAsync("/usr/bin/kcat", ["-b", await broker.AddressAsync(), "-t", Topic, .. arguments], input);
}
