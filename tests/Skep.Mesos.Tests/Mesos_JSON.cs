using System.Text;
using CsCheck;
using Google.Protobuf;
using Skep.Mesos.Scheduler;

namespace Skep.Mesos.Tests;

public sealed class Mesos_JSON
{
    private const string Launch = """
        {"type":"ACCEPT","framework_id":{"value":"f"},"subscribe":null,"not_yet_invented":[1],"accept":{"operations":[{"type":"LAUNCH","launch":
        {"task_infos":[{"name":"ü","task_id":{"value":"t"},"agent_id":{"value":"a"},"limits":{"cpus":{"value":"Infinity"}},"resources":[
        {"name":"ports","type":"RANGES","ranges":{"range":[{"begin":"31000","end":31001.0}]}}]}]}}]}}
        """;

    [Fact]
    public void Has_numbers_for_64_bit_integers_names_for_enums_and_base64_for_bytes()
    {
        Assert.Equal("""{"begin":31000,"end":32000}""", Json(new ValueRange { Begin = 31000, End = 32000 }));
        Assert.Equal(
            """{"task_id":{"value":"t"},"state":"TASK_STARTING","uuid":"AQI="}""",
            Json(new StatusUpdate { TaskId = MesosId.Of("t"), State = RunState.TaskStarting, Uuid = ByteString.CopyFrom(1, 2) }));
    }

    [Fact]
    public void Writes_declared_defaults_of_unset_fields() =>
        Assert.Equal("""{"image":"i","network":"HOST","privileged":false}""", Json(new DockerInfo { Image = "i" }));

    [Fact]
    public void Is_one_line_of_ASCII_whatever_the_text()
    {
        var id = MesosId.Of("a\nb \"ü\" 🐝");

        Assert.DoesNotContain(MesosCodec.Json.Write(id), b => b is < 0x20 or > 0x7e);
        Assert.Equal(id, MesosCodec.Json.Read<MesosId>(MesosCodec.Json.Write(id)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    public void Reads_what_real_clients_send(string before)
    {
        TaskInfo task = Read(before + Launch).Accept.Operations[0].Launch.TaskInfos[0];

        Assert.Equal(("ü", double.PositiveInfinity), (task.Name, task.Limits["cpus"].Value));
        Assert.Equal(new ValueRange { Begin = 31000, End = 31001 }, task.Resources[0].Ranges.Range[0]);
    }

    [Fact]
    public void Takes_an_unknown_enum_name_for_unset() => Assert.False(Read("""{"type":"DANCE"}""").HasType);

    [Theory]
    [InlineData("""{"subscribe":{"framework_info":{"name":"n"}}}""", "the required field subscribe.framework_info.user is missing")]
    [InlineData("""{"framework_id":"f"}""", "framework_id: expected a JSON object")]
    [InlineData("""{"accept":{"offer_ids":{}}}""", "offer_ids: expected a JSON array")]
    [InlineData("""{"accept":{"filters":{"refuse_seconds":"soon"}}}""", "refuse_seconds: expected a number")]
    [InlineData("""{"acknowledge":{"uuid":"%"}}""", "uuid: expected base64")]
    [InlineData("""{"framework_id":{"value":"\ud800"}}""", "expected JSON in UTF-8")]
    [InlineData("[]", "the body: expected a JSON object")]
    [InlineData("{", "expected JSON")]
    public void Names_what_is_wrong(string body, string message) =>
        Assert.StartsWith(message, Assert.Throws<FormatException>(() => Read(body)).Message, StringComparison.Ordinal);

    [Fact]
    public void Reads_corrupt_bodies_or_refuses_them_but_never_fails_otherwise() => Gen.Int.ForAll(
        seed =>
        {
            var random = new Random(seed);
            MesosCodec codec = random.Next(2) == 0 ? MesosCodec.Json : MesosCodec.Protobuf;
            byte[] body = codec.Write(Read(Launch));
            body[random.Next(body.Length)] = (byte)random.Next(256);

            Exception? thrown = Record.Exception(() => MesosCodec.Json.Write(codec.Read<Call>(body)));

            Assert.True(thrown is null or FormatException, thrown?.ToString());
        },
        iter: 5_000);

    [Fact]
    public async Task Travels_in_records_with_their_length_before_them()
    {
        byte[] two = [.. RecordIO.Frame("{}"u8), .. RecordIO.Frame("a\nb"u8)];

        Assert.Equal("2\n{}3\na\nb", Encoding.ASCII.GetString(two));
        Assert.Equal(["{}", "a\nb"], (await RecordIO.ReadAsync(new MemoryStream(two)).ToListAsync()).Select(Encoding.ASCII.GetString));
    }

    private static string Json(IMessage message) => Encoding.UTF8.GetString(MesosCodec.Json.Write(message));

    private static Call Read(string json) => MesosCodec.Json.Read<Call>(Encoding.UTF8.GetBytes(json));
}
