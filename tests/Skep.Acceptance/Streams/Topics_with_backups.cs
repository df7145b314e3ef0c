using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

public sealed class Topics_with_backups
{
    [Fact]
    public async Task Come_back_from_a_file_in_another_cluster_without_their_aborted_records()
    {
        await using SkepCluster lost = await Brokers.StartAsync(3), next = await Brokers.StartAsync(1);
        string file = Path.Combine(lost.Directory, "streams.skep");
        string[] secret = await PassphraseAsync(lost);
        await Brokers.OkAsync(lost, "create", "orders", "--config", "max.message.bytes=9000000");
        using (IProducer<Null, string> producer = TransactionalProducers.Start(Brokers.AllOf(lost), "shop"))
        {
            await producer.BeginAsync("orders", "aborted");
            producer.AbortTransaction(TransactionalProducers.Timeout);
            await producer.BeginAsync("orders", "committed");
            producer.CommitTransaction(TransactionalProducers.Timeout);
        }

        // The marker follows the commit's response, and the offsets below need it before the next record.
        await Wait.Until("the commit is read", async () => await Brokers.ConsumeAsync(lost, "orders") is ["committed"], lost.LogsAsync);
        string large = new('x', 6_000_000);
        _ = (await KcatAsync(lost, large, "-P", "-X", "message.max.bytes=9000000")).Ok;
        await Brokers.OkAsync(lost, "reset", "billing", "--topic", "orders", "--to", "2");

        await lost.OkAsync(["streams", "backup", "--output", file, .. secret]);
        await File.WriteAllBytesAsync($"{file}.cut", (await File.ReadAllBytesAsync(file, Token))[..^20], Token);
        Assert.NotEqual(0, (await next.CtlAsync(["streams", "restore", "--input", $"{file}.cut", .. secret])).Exit);
        Assert.DoesNotContain("orders", await Brokers.OkAsync(next, "ls"), StringComparison.Ordinal);
        await next.OkAsync(["streams", "restore", "--input", file, .. secret]);

        Said read = await KcatAsync(next, null, "-C", "-e", "-f", "%o %S\n", "-X", "isolation.level=read_uncommitted");
        Assert.Equal($"2 9\n4 {large.Length}\n", read.Ok);
        Assert.Matches("orders +0 +2 +5 +3", await Brokers.OkAsync(next, "lag", "billing"));
        await Brokers.ProduceAsync(next, "orders", ["new"]);
        Assert.Matches(@"^1\d{9} new\n$", (await KcatAsync(next, null, "-C", "-e", "-o", "1000", "-f", "%o %s\n")).Ok);
    }

    [Fact]
    public async Task Store_only_new_records_on_a_schedule_whose_failure_the_status_names()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "restic is not here: apt-get install restic");
        await using SkepCluster c = await Brokers.StartAsync(1);
        string repository = Directory.CreateDirectory(Path.Combine(c.Directory, "backups")).FullName;
        long Stored() => new DirectoryInfo(repository).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static f => f.Length);
        string[] records = [.. Enumerable.Range(0, 200).Select(static _ => RandomText(150_000))];
        await Brokers.OkAsync(c, "create", "orders");
        await Brokers.ProduceAsync(c, "orders", records);
        await c.OkAsync(["streams", "backup", "orders", "--repository", repository, "--schedule", "@yearly", .. await PassphraseAsync(c)]);

        await c.OkAsync("streams", "backup");
        long first = Stored();
        await Brokers.ProduceAsync(c, "orders", ["later"]);
        await c.OkAsync("streams", "backup");
        Assert.InRange(Stored() - first, 1, first / 2);

        await Brokers.OkAsync(c, "delete", "orders");
        Assert.Contains("the cluster has no topic orders", (await c.CtlAsync("streams", "backup")).Errors, StringComparison.Ordinal);
        Assert.Contains("To run it: swarmctl streams backup", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
        await c.OkAsync("streams", "restore");
        await c.OkAsync("streams", "backup");

        Assert.Equal(records.Append("later"), await Brokers.ConsumeAsync(c, "orders"));
        Assert.DoesNotContain("backup of the topics", await c.OkAsync("cluster", "status"), StringComparison.Ordinal);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static string RandomText(int bytes) =>
        Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(bytes));

    private static Task<Said> KcatAsync(SkepCluster c, string? input, params string[] arguments) =>
        Shell.RunAsync("kcat", ["-b", Brokers.AllOf(c), "-q", "-t", "orders", .. arguments], input);

    private static async Task<string[]> PassphraseAsync(SkepCluster c)
    {
        string file = Path.Combine(c.Directory, "passphrase");
        await File.WriteAllTextAsync(file, "correct horse\n", Token);
        return ["--passphrase-file", file];
    }
}
