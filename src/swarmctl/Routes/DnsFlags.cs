using System.CommandLine;
using Skep.Specs.Routes;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Routes;

/// <summary>The flags of <c>cluster update</c> for certificates by DNS-01.</summary>
internal static class DnsFlags
{
    private const StringSplitOptions Trimmed = StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries;

    private static readonly Option<string> Provider = CommonFlags.Text(
        "--acme-dns-provider", "DNS provider with which lego validates hosts, from `lego dnshelp`, or off", "code");
    private static readonly Option<string> Secret = CommonFlags.Text(
        "--acme-dns-secret", "Secret with the provider's variables, one NAME=VALUE per line", "secret");
    private static readonly Option<string> Domains = CommonFlags.Text(
        "--acme-dns-domains", "Domains whose hosts are validated by DNS, separated by commas", "list");
    private static readonly Option<string> LegoFlags = CommonFlags.Text(
        "--acme-dns-flags", "DNS flags of lego, separated by spaces, such as --dns.resolvers=192.0.2.53:53", "flags");

    public static Option[] All => [Domains, LegoFlags, Provider, Secret];

    /// <summary>The change that the flags ask for.</summary>
    public static async Task<Action<RoutingSettings>> ReadAsync(Session s, CancellationToken ct)
    {
        if (!Array.Exists(All, s.Has))
        {
            return static _ => { };
        }
        if (s.Text(Provider, "") == "off")
        {
            return static settings => settings.AcmeDns = null;
        }
        string? secretId = s.Has(Secret) ? (await s.SecretAsync(s.Text(Secret, ""), ct)).Id : null;
        return settings =>
        {
            AcmeDns present = settings.AcmeDns ?? new();
            settings.AcmeDns = new()
            {
                Provider = s.Text(Provider, present.Provider),
                SecretId = secretId ?? present.SecretId,
                Domains = { s.Text(Domains, string.Join(',', present.Domains)).Split(',', Trimmed).Select(DomainOf).Distinct() },
                Flags = { s.Text(LegoFlags, string.Join(' ', present.Flags)).Split(' ', Trimmed) },
            };
        };
    }

    private static string DomainOf(string text) => (HostNames.Normalize(text) ?? text).TrimStart('*', '.');
}
