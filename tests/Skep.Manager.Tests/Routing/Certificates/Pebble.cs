using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;

namespace Skep.Manager.Tests.Routing.Certificates;

/// <summary>Let's Encrypt's test server and its DNS server. Every listener is on the loopback, and only added names resolve.</summary>
internal sealed class Pebble : IDisposable
{
    private readonly DirectoryInfo _directory = System.IO.Directory.CreateTempSubdirectory("skep-pebble-");
    private readonly List<Process> _processes = [];
    private readonly List<Socket> _reserved = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private string _management = "";

    public string Directory { get; private set; } = "";

    public string DnsAddress { get; private set; } = "";

    /// <summary>A program for lego's provider "exec", which writes the records to the DNS server if it gets the token.</summary>
    public string CreateDnsProvider(string token)
    {
        Write("provider", $$"""
            #!/bin/sh
            [ "$TOKEN" = {{token}} ] || { echo "wrong token $TOKEN"; exit 1; }
            [ "$1" = present ] && action=set || action=clear
            curl -sf --noproxy '*' -d "{\"host\":\"$2\",\"value\":\"$3\"}" {{_management}}/$action-txt
            """);
        string path = Path.Combine(_directory.FullName, "provider");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return path;
    }

    /// <param name="httpPort">Takes the place of port 80 in validations.</param>
    public async Task StartAsync(int httpPort)
    {
        (IPEndPoint api, IPEndPoint dns, IPEndPoint management) = (Reserve(), Reserve(), Reserve());
        using ECDsa key = TestCa.NewKey();
        Write("key.pem", key.ExportPkcs8PrivateKeyPem());
        Write("cert.pem", TestCa.Sign(new(key), DateTimeOffset.UtcNow.AddHours(-1), TimeSpan.FromDays(1), "localhost"));
        Write("pebble.json", JsonSerializer.Serialize(new
        {
            pebble = new { listenAddress = $"{api}", certificate = "cert.pem", privateKey = "key.pem", httpPort, tlsPort = httpPort },
        }));
        Start(
            "pebble-challtestsrv",
            $"-dns01={dns} -management={management} -http01= -https01= -tlsalpn01= -defaultIPv4= -defaultIPv6=");
        Start("pebble", $"-config=pebble.json -dnsserver={dns} -strict");
        (Directory, DnsAddress, _management) = ($"https://localhost:{api.Port}/dir", $"{dns}", $"http://{management}");
        await Task.WhenAll(UntilListeningAsync(api), UntilListeningAsync(dns), UntilListeningAsync(management));
    }

    public async Task ResolveAsync(string host, string address) =>
        (await _http.PostAsJsonAsync($"{_management}/add-a", new { host, addresses = (string[])[address] })).EnsureSuccessStatusCode();

    public void Dispose()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }
        _reserved.ForEach(static socket => socket.Dispose());
        _http.Dispose();
        _directory.Delete(recursive: true);
    }

    private static async Task UntilListeningAsync(IPEndPoint address)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var retries = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await retries.WaitForNextTickAsync(timeout.Token))
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(address, timeout.Token);
                return;
            }
            catch (SocketException)
            {
                // It is still starting.
            }
        }
    }

    // A socket that is bound and does not listen keeps the port from others, and lets the server take it.
    private IPEndPoint Reserve()
    {
        _reserved.Add(new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        _reserved[^1].Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return (IPEndPoint)_reserved[^1].LocalEndPoint!;
    }

    private void Write(string name, string text) => File.WriteAllText(Path.Combine(_directory.FullName, name), text);

    private void Start(string program, string arguments)
    {
        var start = new ProcessStartInfo($"/usr/bin/{program}", arguments)
        {
            WorkingDirectory = _directory.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["PEBBLE_VA_NOSLEEP"] = "1";
        start.Environment["PEBBLE_WFE_NONCEREJECT"] = "15";
        _processes.Add(Process.Start(start)!);
        _processes[^1].BeginOutputReadLine();
        _processes[^1].BeginErrorReadLine();
    }
}
