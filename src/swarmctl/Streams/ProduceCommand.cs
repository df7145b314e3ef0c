using System.CommandLine;
using System.Text;
using System.Threading.Channels;
using Skep.Kafka;
using Skep.Kafka.Client;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Sketches.Reading;

namespace Swarmctl.Streams;

/// <summary><c>streams produce</c>: each line of standard input becomes a record.</summary>
internal static class ProduceCommand
{
    private const int BatchBytes = 512 * 1024;
    private static readonly Argument<string[]> Topic = CommandFactory.Words("TOPIC");
    private static readonly Option<string> Separator = CommonFlags.Text(
        "--key-separator", "Separator between the key and the value in each line (default: no keys)");

    public static Command Make() => StreamsRun.Command(
        "produce", "Write each line of standard input to a topic as a record; empty lines are skipped", RunAsync, Topic, Separator);

    private static async Task RunAsync(StreamsRun run, CancellationToken ct)
    {
        string name = run.Words(Topic, 1, 1, "TOPIC")[0];
        MetadataTopic topic = await run.Kafka.TopicAsync(name, ct);
        byte[]? separator = run.Flags.GetValue(Separator) is { Length: > 0 } given ? Encoding.UTF8.GetBytes(given) : null;
        var lines = Channel.CreateBounded<byte[]>(10_000);
        var reading = Task.Run(() => ReadLinesAsync(run.Around.OpenInput(), lines.Writer, ct), ct);
        int next = Random.Shared.Next(topic.Partitions.Length);

        // Lines that are already available share a batch; slow input is sent immediately.
        while (await lines.Reader.WaitToReadAsync(ct))
        {
            var batches = new Dictionary<int, RecordBatchBuilder>();
            next = (next + 1) % topic.Partitions.Length;
            for (int bytes = 0; bytes < BatchBytes && lines.Reader.TryRead(out byte[]? line); bytes += line.Length)
            {
                (ReadOnlyMemory<byte>? key, ReadOnlyMemory<byte> value) = Split(line, separator);
                int partition = key is { } text ? Partitioner.Of(text.Span, topic.Partitions.Length) : next;
                if (!batches.TryGetValue(partition, out RecordBatchBuilder? batch))
                {
                    batches[partition] = batch = new RecordBatchBuilder();
                }
                batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), key, value);
            }
            topic = await RecordWriter.SendAsync(
                run.Kafka, topic, batches.ToDictionary(static b => b.Key, static b => b.Value.Build()), ct);
        }
        await reading;
    }

    private static (ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte> Value) Split(byte[] line, byte[]? separator)
    {
        int at = separator is null ? -1 : line.AsSpan().IndexOf(separator);

        // Without its type, null would become an empty key, and all records would go to the partition of that.
        ReadOnlyMemory<byte>? key = at < 0 ? (ReadOnlyMemory<byte>?)null : line.AsMemory(0, at);
        return (key, at < 0 ? line : line.AsMemory(at + separator!.Length));
    }

    // CRLF line endings and a byte-order mark do not change the records.
    private static async Task ReadLinesAsync(Stream input, ChannelWriter<byte[]> lines, CancellationToken ct)
    {
        try
        {
            await using Stream text = PlainText.Of(input);
            var buffer = new LineBuffer();
            bool isFirst = true;
            while (true)
            {
                int read = text.Read(buffer.Free);
                buffer.Filled(read);
                while (buffer.Content.IndexOf((byte)'\n') is >= 0 and var end)
                {
                    byte[] line = Trim(buffer.Content[..end], ref isFirst);
                    buffer.Drop(end + 1);
                    await WriteAsync(line);
                }
                if (read == 0)
                {
                    await WriteAsync(Trim(buffer.Content, ref isFirst));
                    break;
                }
            }
            lines.Complete();
        }
        catch (Exception e)
        {
            lines.Complete(e);
        }

        ValueTask WriteAsync(byte[] line) => line.Length > 0 ? lines.WriteAsync(line, ct) : ValueTask.CompletedTask;
    }

    private static byte[] Trim(ReadOnlySpan<byte> line, ref bool isFirst)
    {
        ReadOnlySpan<byte> mark = Encoding.UTF8.Preamble;
        line = isFirst && line.StartsWith(mark) ? line[mark.Length..] : line;
        isFirst = false;
        return line.TrimEnd((byte)'\r').ToArray();
    }
}
