using System.Diagnostics;

namespace Skep.Kafka.Tests;

/// <summary>Requests as python3-kafka writes them, byte for byte, and batches of records as it packs them.</summary>
[Needs("python3-kafka", "python3-snappy", "python3-lz4")]
public sealed class What_clients_send
{
    private const string Library = "/usr/lib/python3/dist-packages/kafka/protocol/produce.py";

    // Prints key, version and body of one request for each version that the library knows.
    private const string Script =
        """
        import inspect
        from kafka.protocol import admin, commit, fetch, group, metadata, offset, produce, types
        from kafka.protocol.api import Request
        def value(t, name):
            if name == 'forgotten_topics_data': return [] # the library can write no other
            if isinstance(t, types.Schema): return tuple(value(f, n) for n, f in zip(t.names, t.fields))
            if isinstance(t, types.Array): return [value(t.array_of, name), value(t.array_of, name)]
            if isinstance(t, types.String): return 'name-' + (name or 'x')
            if t is types.Bytes: return b'some bytes'
            if t is types.Boolean: return True
            return 7
        for module in (admin, commit, fetch, group, metadata, offset, produce):
            for _, c in inspect.getmembers(module, inspect.isclass):
                if issubclass(c, Request) and c is not Request and getattr(c, 'API_KEY', None) is not None:
                    request = c(*value(c.SCHEMA, None))
                    print(c.API_KEY, c.API_VERSION, request.encode().hex())
        """;

    [Fact]
    public async Task Is_read_and_written_again_without_a_difference()
    {
        string[] lines = (await PythonAsync(Script)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        int same = 0;
        var different = new List<string>();
        foreach (string line in lines)
        {
            string[] parts = line.Split(' ');
            (int key, short version) = (int.Parse(parts[0]), short.Parse(parts[1]));
            if (KafkaApis.All.FirstOrDefault(a => a.Key == key && version >= a.From && version <= a.To) is { } api)
            {
                byte[] sent = Convert.FromHexString(parts[2]);
                if (Record.Exception(() => Assert.Equal(sent, Known.Rewritten(api, sent, version))) is { } error)
                {
                    different.Add($"{api.Name} version {version}: {error.Message}");
                }
                else
                {
                    same++;
                }
            }
        }

        // The library is wrong here: it writes the leader's epoch with 8 bytes, and long lengths. It never uses these versions.
        string[] wrong = ["ListOffsets version 4:", "ListOffsets version 5:", "DescribeAcls version 2:"];
        different.RemoveAll(d => Array.Exists(wrong, w => d.StartsWith(w, StringComparison.Ordinal)));
        Assert.Empty(different);
        Assert.InRange(same, 40, 1000);
    }

    [Theory]
    [InlineData(0, KafkaCompression.None)]
    [InlineData(1, KafkaCompression.Gzip)]
    public async Task Holds_batches_that_are_understood(int codec, KafkaCompression compression)
    {
        string hex = await PythonAsync(
            $"""
            from kafka.record.default_records import DefaultRecordBatchBuilder as B
            b = B(2, {codec}, False, -1, -1, -1, 100000)
            b.append(0, 1700000000000, b'key', b'value', [('h', b'1')])
            b.append(1, 1700000000005, None, b' ' * 1000, [])
            print(bytes(b.build()).hex())
            """);
        byte[] bytes = Convert.FromHexString(hex.Trim());

        Assert.True(RecordBatch.TryRead(bytes, out RecordBatch batch));
        Assert.True(batch.IsIntact);
        Assert.Equal((2, 1, compression, 1700000000005), (batch.Count, batch.LastOffsetDelta, batch.Compression, batch.MaxTimestamp));
        if (compression == KafkaCompression.None)
        {
            var records = new RecordReader(batch.Payload);
            Assert.True(records.MoveNext());
            Assert.Equal("key"u8, records.Current.Key);
            Assert.Equal("value"u8, records.Current.Value);
            Assert.Equal(1, records.Current.HeaderCount);
            Assert.True(records.MoveNext());
            Assert.Equal((false, 5L), (records.Current.HasKey, records.Current.TimestampDelta));
            Assert.False(records.MoveNext());
        }
    }

    private static async Task<string> PythonAsync(string script)
    {
        using Process python = Process.Start(new ProcessStartInfo("/usr/bin/python3", ["-c", script])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        Task<string> errors = python.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        string output = await python.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await python.WaitForExitAsync(TestContext.Current.CancellationToken);
        return python.ExitCode == 0 ? output : throw new InvalidOperationException(await errors);
    }
}
