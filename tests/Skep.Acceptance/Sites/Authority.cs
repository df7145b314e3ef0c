using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Skep.TestEngine;

namespace Skep.Acceptance.Sites;

/// <summary>Debian's pebble and its name server on a machine of a LAN. Clients reach it through a <see cref="AuthorityGate"/>.</summary>
internal sealed class Authority : IAsyncDisposable
{
    private const int AcmePort = 14_000, ManagementPort = 15_000, NamesPort = 8055;

    private readonly List<Process> _processes = [];
    private readonly LanMachine _machine;
    private readonly string _directory;
    private readonly X509Certificate2 _certificate;

    private Authority(LanMachine machine, string directory)
    {
        (_machine, _directory) = (machine, Directory.CreateDirectory(directory).FullName);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(machine.Address);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        _certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(CaFile, _certificate.ExportCertificatePem());
        File.WriteAllText(PathOf("key.pem"), key.ExportPkcs8PrivateKeyPem());
        Gate = new(machine, _certificate, new(IPAddress.Loopback, AcmePort));
    }

    public static string? WhyNot => File.Exists("/usr/bin/pebble") ? null : "there is no pebble (Debian: pebble)";

    public AuthorityGate Gate { get; }

    public string DirectoryUrl => $"https://{Gate.Address}/dir";

    /// <summary>Verifies the server of the directory.</summary>
    public string CaFile => PathOf("server.pem");

    /// <summary>Verifies the certificates that it issues.</summary>
    public string RootFile => PathOf("root.pem");

    /// <summary>The serial numbers of all certificates that it has issued, in lower-case hex without leading zeros.</summary>
    public string[] Issued =>
    [
        .. Regex.Matches(Posix.Read(PathOf("pebble.log")), "Issued certificate serial 0*([0-9a-f]+)").Select(static m => m.Groups[1].Value),
    ];

    public static async Task<Authority> StartAsync(LanMachine machine, string directory)
    {
        var authority = new Authority(machine, directory);
        try
        {
            await authority.RunAsync();
            return authority;
        }
        catch
        {
            await authority.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sets the only address of a host.</summary>
    public async Task PointAsync(string host, IPAddress address)
    {
        using HttpClient http = _machine.Network.CreateHttpClient();
        foreach (string action in (string[])["clear-a", "add-a"])
        {
            using HttpResponseMessage response = await http.PostAsJsonAsync(
                new Uri($"http://127.0.0.1:{NamesPort}/{action}"), new { host, addresses = (string[])[$"{address}"] });
            response.EnsureSuccessStatusCode();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Gate.DisposeAsync();
        await Task.WhenAll(_processes.Select(Tool.EndAsync));
        _certificate.Dispose();
    }

    private async Task RunAsync()
    {
        await File.WriteAllTextAsync(PathOf("pebble.json"), $$"""
            { "pebble": {
                "listenAddress": "127.0.0.1:{{AcmePort}}", "managementListenAddress": "127.0.0.1:{{ManagementPort}}",
                "certificate": "{{CaFile}}", "privateKey": "{{PathOf("key.pem")}}", "httpPort": 80, "tlsPort": 443 } }
            """);
        Start(
            "names.log",
            $"pebble-challtestsrv -dns01 127.0.0.1:8053 -management 127.0.0.1:{NamesPort} -http01 '' -https01 '' -tlsalpn01 '' "
            + "-defaultIPv4 '' -defaultIPv6 ''");
        Start("pebble.log", "env PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 pebble -config pebble.json -dnsserver 127.0.0.1:8053");
        await Wait.Until("pebble and its name server respond", async () =>
        {
            await _machine.RunAsync($"curl -sfk --noproxy '*' -o {RootFile} https://127.0.0.1:{ManagementPort}/roots/0");
            await PointAsync("ready.example.com", _machine.Address);
            return true;
        });
    }

    private void Start(string log, string command) => _processes.Add(
        Process.Start(_machine.Wrapper[0], [.. _machine.Wrapper[1..], "/bin/sh", "-c", $"cd {_directory} && exec {command} >{log} 2>&1"]));

    private string PathOf(string name) => Path.Combine(_directory, name);
}
