using Kind = Skep.V1.BrokerFault.Types.Kind;

namespace Skep.Acceptance.Streams;

/// <summary>Three brokers, whose files are corrupted or lost. A real client reads, and the status names each fault.</summary>
public sealed class Replicas_on_bad_disks
{
    private const string Topic = "ledger";
    private static readonly string[] Written = [.. Enumerable.Range(100, 30).Select(static i => $"amount={i}")];

    [Fact]
    public async Task Are_repaired_where_one_is_sound_and_report_the_offsets_where_none_is()
    {
        await using SkepCluster c = await StartAsync();
        var report = new FaultReport(c, Topic);
        Daemon leader = await LeaderAsync(c);
        string segment = StoredRecords.Segments(StoredRecords.DirectoryOf(leader))[0];
        byte[] sound = StoredRecords.Read(segment);
        long digit = sound.AsSpan().IndexOf("amount=105"u8) + "amount=".Length;

        StoredRecords.Flip(segment, digit, bit: 3);

        Assert.Equal(Written, await ReadAsync(c));
        await report.NamesAsync(leader, Kind.CorruptRecords);
        await report.IsHealthyAsync();
        Assert.Equal(sound, StoredRecords.Read(segment));

        Array.ForEach([.. c.Daemons], d => StoredRecords.Flip(StoredRecords.Segments(StoredRecords.DirectoryOf(d))[0], digit));

        Assert.Equal(Written.Where(static w => w != "amount=105"), await ReadAsync(c));
        Assert.Equal(Written.Length - 1, (await Brokers.ConsumeAsync(c, Topic)).Length);
        await report.NamesActiveAsync(await LeaderAsync(c), Kind.LostRecords);
        await report.SaysAsync("offsets 5 to 5");
    }

    [Fact]
    public async Task Lose_nothing_when_the_leader_starts_first_with_a_flipped_bit_in_its_journal()
    {
        await using SkepCluster c = await StartAsync();
        Daemon leader = await LeaderAsync(c);
        await Task.WhenAll(c.Daemons.Select(static d => d.KillAsync()));
        string directory = StoredRecords.DirectoryOf(leader);
        (string journal, int position) = Directory.GetFiles(directory, "journal-*")
            .Select(static f => (f, At: StoredRecords.Read(f).AsSpan().IndexOf("amount=103"u8))).Single(static f => f.At >= 0);
        StoredRecords.Flip(journal, position);

        // After a power loss, only the journal has the records.
        Array.ForEach(StoredRecords.Segments(directory), static f => File.WriteAllBytes(f, []));
        Array.ForEach([.. c.Daemons.OrderBy(d => d != leader)], static d => d.Start());

        var report = new FaultReport(c, Topic);
        await report.NamesAsync(leader, Kind.CorruptJournal);
        await report.IsHealthyAsync();
        Assert.Equal(Written, await ReadAsync(c));
    }

    [Fact]
    public async Task Hand_over_their_partitions_when_the_disk_fails_and_the_node_continues()
    {
        await using SkepCluster c = await StartAsync();
        Daemon leader = await LeaderAsync(c);

        Directory.Move(StoredRecords.DirectoryOf(leader), Path.Combine(c.Directory, "unplugged"));

        await new FaultReport(c, Topic).NamesActiveAsync(leader, Kind.DiskFailed);
        await Brokers.ProduceAsync(c, Topic, ["after"]);
        Assert.Equal(Written.Append("after"), await ReadAsync(c));

        // Clients try another broker only if the failed one refuses their connection.
        Said refused = await Shell.RunAsync("kcat", ["-L", "-b", Brokers.AddressOf(leader), "-m", "2"]);
        Assert.Contains("Connection refused", refused.Errors, StringComparison.Ordinal);
        await c.ReachableAsync(3);
    }

    [Fact]
    public async Task Elect_an_eligible_one_when_they_die_one_by_one_and_the_last_is_lost()
    {
        Programs.Need();
        await using var c = new SkepCluster();
        await c.FoundAsync();
        string token = await c.WorkerTokenAsync();
        Daemon[] brokers = [.. Enumerable.Range(1, 3).Select(i => c.Join($"broker-{i}", token, Brokers.Flags()))];
        Task<Said> StreamsAsync(string? input, params string[] arguments) => c.CtlWithInputAsync(
            input, ["streams", .. arguments, "--server", string.Join(',', brokers.Where(static b => b.Runs).Select(Brokers.AddressOf))]);
        Task GoneAsync(Daemon broker) => Wait.Until(
            $"{broker.Name} is given up",
            async () => (await c.OkAsync("cluster", "status")).Contains($"({broker.Name}) does not respond", StringComparison.Ordinal));
        await Wait.Until("all brokers serve", async () => (await StreamsAsync(null, "create", Topic, "--replicas", "3")).Exit == 0);
        await Wait.Until(
            "all is well", async () => (await StreamsAsync(null, "why", Topic)).Ok.Contains("is healthy", StringComparison.Ordinal));

        _ = (await StreamsAsync("on three", "produce", Topic)).Ok;
        await brokers[0].KillAsync();
        await GoneAsync(brokers[0]);
        _ = (await StreamsAsync("on two", "produce", Topic)).Ok;

        // A replica that is left alone serves records only up to the high watermark that it knows.
        await Wait.Until("the last broker has stored the high watermark", () => HasStoredHighWatermark(brokers[2], 2));
        await brokers[1].KillAsync();
        await GoneAsync(brokers[1]);

        Assert.Equal("on three\non two\n", (await StreamsAsync(null, "consume", Topic)).Ok);
        Assert.Contains("rejects writes", (await StreamsAsync(null, "why", Topic)).Ok, StringComparison.Ordinal);
        await brokers[2].KillAsync();
        await GoneAsync(brokers[2]);
        brokers[0].Start();
        brokers[1].Start();

        await Wait.Until("writes are taken", async () => (await StreamsAsync("again", "produce", Topic)).Exit == 0, c.LogsAsync);
        Assert.Equal("on three\non two\nagain\n", (await StreamsAsync(null, "consume", Topic)).Ok);
    }

    // The journal's entry has its kind and then the offset. An earlier high watermark may also follow the last record.
    private static bool HasStoredHighWatermark(Daemon broker, long offset)
    {
        const int Committed = 7;
        byte[] entry = [.. BitConverter.GetBytes(Committed), .. BitConverter.GetBytes(offset)];
        return Directory.GetFiles(StoredRecords.DirectoryOf(broker), "journal-*")
            .Any(journal => StoredRecords.Read(journal).AsSpan().IndexOf(entry) >= 0);
    }

    // One record in each batch.
    private static async Task<SkepCluster> StartAsync()
    {
        SkepCluster cluster = await Brokers.StartAsync(3);
        await Brokers.OkAsync(cluster, "create", Topic);
        _ = (await Shell.RunAsync(
            "kcat", ["-P", "-b", Brokers.AllOf(cluster), "-t", Topic, "-X", "batch.num.messages=1", "-X", "enable.idempotence=true"],
            string.Join('\n', Written))).Ok;
        await Wait.Until(
            "only this topic has files",
            () => cluster.Daemons.All(static d => StoredRecords.Segments(StoredRecords.DirectoryOf(d)).Length == 1));
        return cluster;
    }

    private static async Task<string[]> ReadAsync(SkepCluster cluster) =>
        (await Shell.RunAsync("kcat", ["-C", "-b", Brokers.AllOf(cluster), "-t", Topic, "-e", "-q"])).Ok
        .Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static async Task<Daemon> LeaderAsync(SkepCluster cluster)
    {
        using var listed = System.Text.Json.JsonDocument.Parse(
            (await Shell.RunAsync("kcat", ["-L", "-J", "-b", Brokers.AllOf(cluster), "-t", Topic])).Ok);
        int id = listed.RootElement.GetProperty("topics")[0].GetProperty("partitions")[0].GetProperty("leader").GetInt32();
        string? address = listed.RootElement.GetProperty("brokers").EnumerateArray().Single(b => b.GetProperty("id").GetInt32() == id)
            .GetProperty("name").GetString();
        return cluster.Daemons.Single(d => Brokers.AddressOf(d) == address);
    }
}
