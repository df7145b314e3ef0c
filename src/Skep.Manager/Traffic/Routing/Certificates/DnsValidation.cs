using System.Text;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The settings for validation by DNS-01. Pure.</summary>
internal static class DnsValidation
{
    private const int MaxDomains = 100, MaxFlags = 16, MaxFlagChars = 256;

    public static bool Covers(RoutingSettings settings, string host) => settings.AcmeDns?.Domains
        .Any(domain => host == domain || host.EndsWith($".{domain}", StringComparison.Ordinal)) == true;

    /// <summary>What is wrong with the settings; null if nothing is.</summary>
    public static string? WhyNot(RoutingSettings settings, IStoreView view)
    {
        AcmeDns dns = settings.AcmeDns;
        if (dns.Provider is "" or "manual" or { Length: > 32 } || !dns.Provider.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-'))
        {
            return $"invalid DNS provider {UserText.Quote(UserText.Short(dns.Provider))}: expected a code from `lego dnshelp`";
        }
        if (dns.Domains.Count is 0 or > MaxDomains || dns.Domains.Any(static d => HostNames.Normalize(d) != d || HostNames.IsWildcard(d)))
        {
            return $"validation by DNS needs 1 to {MaxDomains} domains, such as example.com: set --acme-dns-domains";
        }
        if (dns.Flags.Count > MaxFlags || dns.Flags.Any(static flag => flag.Length > MaxFlagChars || !IsDnsFlag(flag)))
        {
            return $"invalid flags for lego: expected at most {MaxFlags} of its DNS flags, such as --dns.resolvers=192.0.2.53:53";
        }

        // lego names a directory after it.
        if (settings.AcmeEmail.Length == 0 || settings.AcmeEmail.Contains('/'))
        {
            return "validation by DNS needs an email address without a slash: set --acme-email";
        }
        try
        {
            CredentialsOf(dns, view);
            return null;
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }

    /// <summary>The provider's environment variables.</summary>
    /// <exception cref="InvalidDataException">The secret is missing or invalid. The message does not quote it.</exception>
    public static Dictionary<string, string> CredentialsOf(AcmeDns dns, IStoreView view)
    {
        if (view.Get<Secret>(dns.SecretId) is not { Internal: false, Spec.Driver: null } secret)
        {
            throw new InvalidDataException("validation by DNS needs a secret with the provider's variables: set --acme-dns-secret");
        }
        using var reader = new StreamReader(new MemoryStream(secret.Spec.Data.ToByteArray()), Encoding.UTF8);
        Dictionary<string, string> variables = [];
        foreach ((int index, string line) in reader.ReadToEnd().Split('\n', StringSplitOptions.TrimEntries).Index())
        {
            if (line is "" or ['#', ..])
            {
                continue;
            }
            string assignment = line.StartsWith("export ", StringComparison.Ordinal) ? line["export ".Length..] : line;
            if (assignment.Split('=', 2, StringSplitOptions.TrimEntries) is not [{ Length: > 0 } name, var value]
                || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c == '_') || value.Contains('\0'))
            {
                throw new InvalidDataException(
                    $"line {index + 1} of secret {secret.Spec.Annotations.Name} is invalid: expected NAME=VALUE");
            }
            variables[name] = value is ['"', .., '"'] or ['\'', .., '\''] ? value[1..^1] : value;
        }
        return variables;
    }

    private static bool IsDnsFlag(string flag) =>
        (flag.StartsWith("--dns.", StringComparison.Ordinal) || flag.StartsWith("--dns-", StringComparison.Ordinal))
        && !flag.Any(char.IsControl);
}
