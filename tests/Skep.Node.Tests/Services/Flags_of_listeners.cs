using Skep.Node.Services;

namespace Skep.Node.Tests.Services;

/// <summary>The listeners share one implementation, and each keeps its released flags and rules. Nothing here binds a port.</summary>
public sealed class Flags_of_listeners
{
    [Theory]
    [InlineData("--console 0.0.0.0:8080")]
    [InlineData("--coordination 0.0.0.0:2181 --coordination-tls")]
    [InlineData("--streams 0.0.0.0:9092 --streams-insecure")]
    [InlineData("--offers 0.0.0.0:5050 --offers-tls")]
    [InlineData("--streams 9092 --streams-tls --streams-tls-ca ca.pem")]
    [InlineData("--coordination-tls=false --coordination-reads linearizable")]
    [InlineData("--streams-replace-after 1m --streams-peers 127.0.0.1:4243")]
    [InlineData("--streams 9092 --streams-require-auth --streams-replication-addr 127.0.0.1:4243")]
    public void Accept(string flags) => Assert.Null(ErrorOf(flags));

    [Theory]
    [InlineData("--streams 0.0.0.0:9092", "a non-loopback address requires TLS; add --streams-tls, or")]
    [InlineData("--streams-rack a", "--streams-rack needs --streams: specify the listen address, for example --streams 9092")]
    [InlineData("--streams 9092 --streams-tls-key k", "--streams-tls-key needs --streams-tls-cert")]
    [InlineData("--streams 9092 --streams-tls --streams-tls-cert c --streams-tls-key k", "cannot be combined")]
    [InlineData("--coordination 2181 --coordination-tls --coordination-tls-cert c --coordination-tls-key k", "cannot be combined")]
    [InlineData("--offers 5050 --offers-tls --offers-tls-cert /none --offers-tls-key k", "--offers-tls-cert /none: ")]
    [InlineData("--console 8080 --console-tls", "'--console-tls'")]
    [InlineData("--offers 5050 --offers-tls-ca ca.pem", "'--offers-tls-ca'")]
    public void Reject(string flags, string error) => Assert.Contains(error, ErrorOf(flags));

    private static string? ErrorOf(string flags) => NodeServices.Parse(flags.Split(' ')) is var parsed && parsed.Errors is [var first, ..]
        ? first.Message
        : Record.Exception(() => NodeServices.Check(parsed))?.Message;
}
