using System.CommandLine;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Routes;

/// <summary>The flags of <c>cluster update</c> for routing and certificates. The managers validate their values.</summary>
internal static class RoutingFlags
{
    private const int MaxCaChars = 64 * 1024;

    private static readonly Option<string> AcmeDirectory = CommonFlags.Text(
        "--acme-directory",
        "ACME authority for the certificates of routes: a URL, letsencrypt, letsencrypt-staging or off. Setting one accepts its terms "
        + "of service",
        "url");
    private static readonly Option<string> AcmeEmail = CommonFlags.Text("--acme-email", "Contact address of the ACME account", "address");
    private static readonly Option<string> AcmeCa = CommonFlags.Text(
        "--acme-ca", "PEM certificates that verify a private ACME server (empty: the system's)", "file");
    private static readonly Option<string> ConsoleHost = CommonFlags.Text(
        "--console-host", "Host name for the console's certificate, which no service can route", "host");
    private static readonly Option<string> EntryPoints = CommonFlags.Text(
        "--router-entry-points", "Entry points of Traefik's labels that routers serve (empty: web,websecure,http,https)", "list");
    private static readonly Option<bool> ExposeByDefault = new("--router-expose-by-default")
    {
        Description = "Serve Traefik's labels of services that lack traefik.enable (=false turns it off)",
    };
    private static readonly Option<bool> RedirectHttps = new("--router-redirect-https")
    {
        Description = "Redirect HTTP to HTTPS for all routes that serve HTTPS (=false turns it off)",
    };

    public static Option[] All =>
        [AcmeCa, AcmeDirectory, .. DnsFlags.All, AcmeEmail, ConsoleHost, EntryPoints, ExposeByDefault, RedirectHttps];

    public static async Task ApplyAsync(Session s, CancellationToken ct)
    {
        string? directory = s.Has(AcmeDirectory) ? DirectoryOf(s.Text(AcmeDirectory, "")) : null;

        // A private server's CA cannot verify Let's Encrypt.
        string? ca = s.Has(AcmeCa) ? await ReadCaAsync(s, s.Text(AcmeCa, ""), ct)
            : s.Text(AcmeDirectory, "").StartsWith("letsencrypt", StringComparison.Ordinal) ? ""
            : null;
        Action<RoutingSettings> changeDns = await DnsFlags.ReadAsync(s, ct);
        await RouteCalls.ChangeSettingsAsync(s, Merge, ct);
        if (directory is { Length: > 0 })
        {
            s.Errors.WriteLine($"ACME is on: the cluster accepts the terms of service of {new Uri(directory).Host} on your behalf");
        }

        void Merge(RoutingSettings settings)
        {
            settings.AcmeDirectory = directory ?? settings.AcmeDirectory;
            settings.AcmeCa = ca ?? settings.AcmeCa;
            settings.AcmeEmail = s.Text(AcmeEmail, settings.AcmeEmail);
            settings.ConsoleHost = s.Text(ConsoleHost, settings.ConsoleHost);
            settings.ExposesByDefault = s.Has(ExposeByDefault) ? s.Flags.GetValue(ExposeByDefault) : settings.ExposesByDefault;
            settings.RedirectsToHttps = s.Has(RedirectHttps) ? s.Flags.GetValue(RedirectHttps) : settings.RedirectsToHttps;
            changeDns(settings);
            string names = s.Text(EntryPoints, string.Join(',', settings.EntryPoints));
            settings.EntryPoints.Clear();
            settings.EntryPoints.Add(names.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        }
    }

    private static string DirectoryOf(string text) => text switch
    {
        "off" => "",
        "letsencrypt" => "https://acme-v02.api.letsencrypt.org/directory",
        "letsencrypt-staging" => "https://acme-staging-v02.api.letsencrypt.org/directory",
        _ when Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme == Uri.UriSchemeHttps => text,
        _ => throw new UserException($"invalid {AcmeDirectory.Name}: expected an https URL, letsencrypt, letsencrypt-staging or off"),
    };

    private static async Task<string> ReadCaAsync(Session s, string path, CancellationToken ct)
    {
        if (path.Length == 0)
        {
            return "";
        }
        UserException Invalid(string why) => new($"invalid argument \"{path}\" for {AcmeCa.Name}: {why}");
        try
        {
            using var file = new StreamReader(Path.Combine(s.Around.WorkingDirectory(), path));
            char[] buffer = new char[MaxCaChars + 1];
            string pem = new(buffer, 0, await file.ReadBlockAsync(buffer, ct));
            return pem.Length > MaxCaChars ? throw Invalid($"the file exceeds {MaxCaChars} characters; give only the server's CA")
                : pem.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal) ? pem
                : throw Invalid("expected certificates in PEM format");
        }
        catch (IOException e)
        {
            throw Invalid(e.Message);
        }
    }
}
