using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Specs;

namespace Skep.Node.Metrics;

/// <param name="Time">Nanoseconds since 1970.</param>
internal readonly record struct ExportedLine(SwarmTask Task, LogStream Stream, long Time, ReadOnlyMemory<byte> Text);

/// <summary>
/// Encodes an ExportLogsServiceRequest with one resource for each task. OpenTelemetry's library has one resource for a whole process.
/// Source of the field numbers: open-telemetry/opentelemetry-proto, logs/v1 and common/v1. Pure.
/// </summary>
internal static class OtlpLogRequest
{
    private const int ResourceLogs = 1, Resource = 1, ResourceAttributes = 1, ScopeLogs = 2, LogRecords = 2;
    private const int RecordTime = 1, RecordBody = 5, RecordAttributes = 6;
    private const int Key = 1, Value = 2, StringValue = 1;

    private static readonly byte[] Stdout = Attribute("log.iostream", "stdout");
    private static readonly byte[] Stderr = Attribute("log.iostream", "stderr");

    /// <param name="ofNode">The attributes that all resources have.</param>
    public static byte[] Encode(IEnumerable<ExportedLine> lines, IReadOnlyDictionary<string, string> ofNode) => Message(ResourceLogs,
        lines.GroupBy(static line => line.Task.Id).Select(task => (byte[])
        [
            .. Message(Resource, [Message(ResourceAttributes, AttributesOf(task.First().Task, ofNode))]),
            .. Message(ScopeLogs, [Message(LogRecords, task.Select(RecordOf))]),
        ]));

    private static IEnumerable<byte[]> AttributesOf(SwarmTask task, IReadOnlyDictionary<string, string> ofNode)
    {
        var attributes = new Dictionary<string, string>(ofNode)
        {
            ["service.name"] = task.ServiceAnnotations?.Name ?? "",
            ["service.instance.id"] = task.Id,
            ["skep.task.name"] = Api.ObjectNames.ServiceAndSlot(task),
        };
        if (StackLabels.StackOf(task.ServiceAnnotations) is { } stack)
        {
            attributes["service.namespace"] = stack;
        }
        return attributes.Select(static attribute => Attribute(attribute.Key, attribute.Value));
    }

    // A string must be valid UTF-8, so other bytes are replaced.
    private static byte[] RecordOf(ExportedLine line) => Write(output =>
    {
        output.WriteTag(RecordTime, WireFormat.WireType.Fixed64);
        output.WriteFixed64((ulong)line.Time);
        WriteField(output, RecordBody, Text(StringValue, Encoding.UTF8.GetString(line.Text.Span.TrimEnd("\r\n"u8))));
        WriteField(output, RecordAttributes, line.Stream == LogStream.Stdout ? Stdout : Stderr);
    });

    private static byte[] Attribute(string key, string value) => [.. Text(Key, key), .. Message(Value, [Text(StringValue, value)])];

    private static byte[] Text(int field, string text) => Message(field, [Encoding.UTF8.GetBytes(text)]);

    // A message that has only this repeated field.
    private static byte[] Message(int field, IEnumerable<byte[]> values) => Write(output =>
    {
        foreach (byte[] value in values)
        {
            WriteField(output, field, value);
        }
    });

    private static void WriteField(CodedOutputStream output, int field, byte[] value)
    {
        output.WriteTag(field, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(UnsafeByteOperations.UnsafeWrap(value));
    }

    private static byte[] Write(Action<CodedOutputStream> write)
    {
        const int BufferBytes = 128;
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, BufferBytes, leaveOpen: true))
        {
            write(output);
        }
        return bytes.ToArray();
    }
}
