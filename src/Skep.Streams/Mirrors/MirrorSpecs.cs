using System.Security.Cryptography;
using Skep.Streams.Mirrors.Source;
using Skep.V1;

namespace Skep.Streams.Mirrors;

/// <summary>Validates the spec of a mirror, and matches topics against it.</summary>
internal static class MirrorSpecs
{
    private const int MaxNameLength = 63;
    private const int MaxServers = 32;
    private const int MaxPatterns = 1_000;
    private const int MaxPatternLength = 249;
    private const int MaxSourceBytes = 256 * 1024;

    public static bool Selects(MirrorSpec spec, string topic) => Selects(spec.Topics, topic);

    /// <param name="patterns">Names, or prefixes that end with '*'; none for all.</param>
    public static bool Selects(ICollection<string> patterns, string topic) => patterns.Count == 0
        || patterns.Any(t => t.EndsWith('*') ? topic.AsSpan().StartsWith(t.AsSpan(..^1)) : t == topic);

    /// <summary>Why a spec is invalid; null if it is valid. The text quotes no credentials.</summary>
    public static string? Refusal(MirrorSpec spec) =>
        spec.Name.Length is 0 or > MaxNameLength || !IsPlain(spec.Name)
            ? $"invalid mirror name: expected 1 to {MaxNameLength} letters (a to z), digits, '.', '_' or '-'"
        : spec.Topics.Count > MaxPatterns ? $"{spec.Topics.Count} topics: expected at most {MaxPatterns}; use a prefix such as 'shop-*'"
        : spec.Topics.Any(static t => t.Length is 0 or > MaxPatternLength || !IsPlain(t.EndsWith('*') ? t[..^1] : t))
            ? "invalid topic: expected a topic's name, or a prefix such as 'shop-*'"
        : Refusal(spec.Source ?? new MirrorSource());

    private static string? Refusal(MirrorSource source) =>
        source.CalculateSize() > MaxSourceBytes
            ? $"the certificates and the login are too large: expected {MaxSourceBytes >> 10} KiB or less"
        : source.Servers.Count is 0 or > MaxServers || source.Servers.Any(static s => SourceConnection.ParseServer(s) is null)
            ? $"invalid source: expected 1 to {MaxServers} brokers as host:port, such as --from kafka-1:9092,kafka-2:9092"
        : source.User.Length == 0 != (source.Password.Length == 0) ? "a login needs both --user and a password"
        : source is { User.Length: > 0, Mechanism: not ("SCRAM-SHA-512" or "SCRAM-SHA-256" or "PLAIN") }
            ? "invalid SASL mechanism: expected SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN"
        : source is { Mechanism: "PLAIN", Tls: false, AllowsPlainWithoutTls: false }
            ? "PLAIN would send the password unencrypted: add --tls, use SCRAM, or accept that with --sasl-plain-insecure"
        : TlsRefusal(source);

    private static string? TlsRefusal(MirrorSource source)
    {
        try
        {
            return SourceConnection.TlsOf(source) is null && source is not { CaPem: "", CertificatePem: "", KeyPem: "", ServerName: "" }
                ? "certificates have no effect without TLS: enable it"
                : null;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return $"invalid TLS certificate or key: {e.Message}";
        }
    }

    private static bool IsPlain(string name) => name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');
}
