using Confluent.Kafka;

namespace Skep.Acceptance.Streams;

/// <summary>A cluster whose only manager is lost, restored from a backup, with the directory of its records.</summary>
public sealed class A_restored_cluster
{
    [Fact]
    public async Task Has_its_topics_settings_and_offsets_and_finds_the_records_again()
    {
        Programs.Need();
        await using var c = new SkepCluster();
        string records = Path.Combine(c.Directory, "records"), file = Path.Combine(c.Directory, "backup"),
        passphrase = file + ".passphrase";
        await c.FoundAsync([.. Brokers.Flags(), "--streams-dir", records]);
        await Brokers.ServeAsync(c, 1);
        await Brokers.OkAsync(c, "create", "kept", "--config", "retention.ms=1234567890");
        await Brokers.ProduceAsync(c, "kept", ["one", "two"]);
        await Brokers.OkAsync(c, "reset", "readers", "--topic", "kept", "--to", "1");
        await Brokers.OkAsync(c, "create", "ledger");
        using IProducer<Null, string> before = TransactionalProducers.Start(Brokers.AllOf(c), "books");
        await before.BeginAsync("ledger", "committed after the backup");
        await File.WriteAllTextAsync(passphrase, "correct horse\n", TestContext.Current.CancellationToken);
        await c.OkAsync("cluster", "backup", file, "--passphrase-file", passphrase);
        await Brokers.ProduceAsync(c, "kept", ["three"]);
        await Brokers.OkAsync(c, "create", "younger");
        await Brokers.ProduceAsync(c, "younger", ["not in the backup"]);
        before.CommitTransaction(TransactionalProducers.Timeout);
        await before.BeginAsync("ledger", "left open");
        Daemon lost = c.Manager;
        await lost.KillAsync();
        Directory.Delete(lost.StateDirectory, recursive: true);

        Daemon next = c.Add(
            "node-2",
            ["--listen-control-api", Path.Combine(c.Directory, "node-2.sock"), "--listen-remote-api", lost.Address, .. Brokers.Flags(),
                "--streams-dir", records]);
        next.Start("--restore", file, "--restore-passphrase-file", passphrase);
        c.Ask(next);
        await c.ReadyAsync(1);
        await Wait.Until("the topic has a leader",
            async () => (await Brokers.OkAsync(c, "why", "kept")).Contains("is healthy", StringComparison.Ordinal), c.LogsAsync);

        Assert.Equal(["one", "two", "three"], await Brokers.ConsumeAsync(c, "kept"));
        Assert.Matches("retention.ms +1234567890", await Brokers.OkAsync(c, "config", "kept"));
        Assert.Matches("kept +0 +1 +3 +2", await Brokers.OkAsync(c, "lag", "readers"));
        Assert.Contains("1 partitions of topics that the cluster does not know", next.Log, StringComparison.Ordinal);
        await Brokers.ProduceAsync(c, "kept", ["four"]);
        Assert.Equal(["one", "two", "three", "four"], await Brokers.ConsumeAsync(c, "kept"));

        using IProducer<Null, string> after = TransactionalProducers.Start(Brokers.AddressOf(next), "books");
        await after.BeginAsync("ledger", "restored");
        after.CommitTransaction(TransactionalProducers.Timeout);
        await Wait.Until("the open transaction ends", async () => (await Brokers.ConsumeAsync(c, "ledger")).Length > 1, c.LogsAsync);
        Assert.Equal(["committed after the backup", "restored"], await Brokers.ConsumeAsync(c, "ledger"));
    }
}
