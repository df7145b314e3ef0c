// Streamiz's exactly-once word count, from the topic "lines" to "counts". An acceptance test kills it, so it is a program of its own.
// It ends when its standard input closes, or when it fails.
// usage: Skep.WordCount BROKERS STATE_DIRECTORY
using System.Runtime.InteropServices;
using Confluent.Kafka;
using Streamiz.Kafka.Net;
using Streamiz.Kafka.Net.SerDes;
using Streamiz.Kafka.Net.Table;

// Debian lacks a library that the package's first build of librdkafka needs.
string own = Path.Combine(AppContext.BaseDirectory, "runtimes", RuntimeInformation.RuntimeIdentifier, "native", "centos8-librdkafka.so");
NativeLibrary.SetDllImportResolver(
    typeof(Library).Assembly, (name, _, _) => name == "librdkafka" && NativeLibrary.TryLoad(own, out nint library) ? library : 0);

var config = new StreamConfig<StringSerDes, StringSerDes>
{
    ApplicationId = "word-count",
    BootstrapServers = args[0],
    StateDir = args[1],
    Guarantee = ProcessingGuarantee.EXACTLY_ONCE,
    AutoOffsetReset = AutoOffsetReset.Earliest,
    ReplicationFactor = 3,
    SessionTimeoutMs = 6_000,
    HeartbeatIntervalMs = 500,
};
var builder = new StreamBuilder();
builder.Stream<string, string>("lines")
    .FlatMapValues((line, _) => line.Split(' '))
    .GroupBy((_, word, _) => word)
    .Count(InMemory.As<string, long>("counts").WithKeySerdes(new StringSerDes()).WithValueSerdes(new Int64SerDes()))
    .ToStream()
    .MapValues((word, count, _) => $"{word} {count}")
    .To("counts");

using var stream = new KafkaStream(builder.Build(), config);
stream.StateChanged += (_, state) =>
{
    if (state == KafkaStream.State.ERROR)
    {
        Environment.Exit(1);
    }
};
await stream.StartAsync();
await Console.In.ReadToEndAsync();
