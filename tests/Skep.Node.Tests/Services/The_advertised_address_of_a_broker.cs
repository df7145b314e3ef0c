using System.CommandLine;
using Skep.Node.Services.Streams;

namespace Skep.Node.Tests.Services;

/// <summary>What --streams-advertise accepts.</summary>
public sealed class The_advertised_address_of_a_broker
{
    [Theory]
    [InlineData("kafka.example.com", "kafka.example.com", null)]
    [InlineData("kafka_1:29092", "kafka_1", 29092)]
    [InlineData("192.0.2.1:9093", "192.0.2.1", 9093)]
    [InlineData("2001:db8::1", "2001:db8::1", null)]
    [InlineData("[2001:db8::1]", "[2001:db8::1]", null)]
    [InlineData("[2001:db8::1]:9093", "[2001:db8::1]", 9093)]
    public void Is_a_host_with_or_without_a_port(string text, string host, int? port) => Assert.Equal((host, port), Parse(text));

    [Theory]
    [InlineData(":9092")]
    [InlineData("kafka:0")]
    [InlineData("kafka:70000")]
    [InlineData("PLAINTEXT://kafka:9092")]
    public void Is_refused_in_any_other_form(string text) =>
        Assert.Contains("expected a host or host:port", Assert.Throws<NodeStartException>(() => Parse(text)).Message);

    private static (string? Host, int? Port) Parse(string text) =>
        StreamsFlags.Advertised(new Command("swarmd") { StreamsFlags.Advertise }.Parse(["--streams-advertise", text]));
}
