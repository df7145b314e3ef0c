using System.Reflection;

namespace Skep.Kafka.Tests;

/// <summary>Each request and response, in each of its versions, with random content that a seed replays.</summary>
public sealed class Messages_of_every_version
{
    private const int SeedCount = 20;

    public static TheoryData<string> Calls => [.. KafkaApis.All.Select(static a => a.Name)];

    [Theory]
    [MemberData(nameof(Calls))]
    public void Are_read_as_they_were_written(string call)
    {
        KafkaApi api = KafkaApis.All.Single(a => a.Name == call);
        foreach (string side in (string[])["Request", "Response"])
        {
            Type type = typeof(KafkaApi).Assembly.GetType($"Skep.Kafka.{call}{side}", throwOnError: true)!;
            for (short version = api.From; version <= api.To; version++)
            {
                foreach (int seed in Seeds.Take(SeedCount))
                {
                    byte[] written = Bytes(RandomObjects.Create(type, new Random(seed)), version);
                    IKafkaStructure read = Read(type, written, version, out int left);

                    Assert.True(left == 0, $"{type.Name} version {version}, seed {seed}: {left} bytes are left");
                    Assert.True(written.AsSpan().SequenceEqual(Bytes(read, version)), $"{type.Name} version {version}, seed {seed}");
                }
            }
        }
    }

    [Theory]
    [MemberData(nameof(Calls))]
    public void Are_rejected_with_a_reason_if_they_are_truncated_or_corrupt(string call)
    {
        KafkaApi api = KafkaApis.All.Single(a => a.Name == call);
        Type type = typeof(KafkaApi).Assembly.GetType($"Skep.Kafka.{call}Request", throwOnError: true)!;
        foreach (int seed in Seeds.Take(10 * SeedCount))
        {
            var random = new Random(seed);
            short version = (short)random.Next(api.From, api.To + 1);
            byte[] bytes = Bytes(RandomObjects.Create(type, random), version);
            if (bytes.Length > 0)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
                bytes = bytes[..random.Next(bytes.Length + 1)];
            }

            Exception? error = Record.Exception(() => Read(type, bytes, version, out _));
            Assert.True(error is null or KafkaFormatException, $"{call} version {version}, seed {seed}: {error}");
        }
    }

    private static byte[] Bytes(IKafkaStructure message, short version)
    {
        var writer = new KafkaWriter();
        message.Write(writer, version);
        return writer.Written.ToArray();
    }

    private static IKafkaStructure Read(Type type, byte[] bytes, short version, out int left)
    {
        MethodInfo read = typeof(Messages_of_every_version).GetMethod(nameof(ReadAs), BindingFlags.NonPublic | BindingFlags.Static)!;
        object?[] arguments = [bytes, version, 0];
        object message = read.MakeGenericMethod(type).Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
        left = (int)arguments[2]!;
        return (IKafkaStructure)message;
    }

    private static T ReadAs<T>(byte[] bytes, short version, out int left)
        where T : IKafkaMessage<T>
    {
        var reader = new KafkaReader(bytes);
        T message = T.Read(ref reader, version);
        left = reader.Left;
        return message;
    }
}
