using System.Diagnostics;
using Skep.Bench.Shared;

namespace Skep.Bench.Router;

internal sealed record Proxy(string Name, int Pid, int Port);

/// <summary>The three proxies, each with a P-256 certificate, in front of one task that returns a fixed response.</summary>
internal sealed class Rig : IDisposable
{
    public const string Host = "bench.localhost";

    private const int BackendPort = 8000;
    private const string HaproxyDefaults = "defaults\n mode http\n timeout client 1m\n timeout server 1m\n timeout connect 3s\n";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-bench-router-").FullName;
    private readonly List<Process> _processes = [];

    public string PathOf(string name) => Path.Combine(_directory, name);

    public async Task<Proxy[]> StartAsync()
    {
        await Machine.RunAsync(
            "openssl",
            [
                "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", $"/CN={Host}",
                "-addext", $"subjectAltName=DNS:{Host}", "-out", PathOf("site.pem"), "-keyout", PathOf("site.pem.key"),
            ]);
        Proxy[] proxies = [await StartSkepAsync(8443), StartTraefik(8444), StartHaproxy(8445)];
        foreach (Proxy proxy in proxies)
        {
            // The name is in the certificate only once the router has it from the private CA.
            await UntilSucceedsAsync(
                proxy.Name,
                "sh",
                "-ec",
                $"curl -fsSk --noproxy '*' --resolve {Host}:{proxy.Port}:127.0.0.1 https://{Host}:{proxy.Port}/; "
                + $"openssl s_client -connect 127.0.0.1:{proxy.Port} -servername {Host} </dev/null | openssl x509 -text | grep DNS:{Host}");
        }
        return proxies;
    }

    public void Dispose()
    {
        foreach (Process process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }
        Directory.Delete(_directory, recursive: true);
    }

    private async Task<Proxy> StartSkepAsync(int port)
    {
        string socket = PathOf("swarm.sock");
        Start(
            Binaries.Swarmd,
            "-d", PathOf("state"), "--listen-control-api", socket, "--listen-remote-api", "127.0.0.1:4242",
            "--engine-addr", $"unix://{PathOf("no-engine")}",
            "--router-http", "127.0.0.1:8080", "--router-https", $"127.0.0.1:{port}");
        string backend = Write("backend.cfg", $"""
            global
             nbthread 1
             maxconn 1000
            {HaproxyDefaults}
            frontend backend
             bind :{BackendPort}
             http-request return status 200 content-type text/plain string "{new string('x', 100)}"
            """);

        // The task runs as a user of its own.
        await Machine.RunAsync("chmod", ["o+rX", _directory, backend]);
        await UntilSucceedsAsync("the manager", Binaries.Swarmctl, "-s", socket, "cluster", "inspect", "default");
        await Machine.RunAsync(
            Binaries.Swarmctl,
            [
                "-s", socket, "service", "create", "--name", "backend", "--runtime", "process", "--command", "/usr/sbin/haproxy",
                "--args=-f", $"--args={backend}", "--route", $"{Host}:{BackendPort}",
            ]);
        await UntilSucceedsAsync("the router", "/usr/bin/test", "-S", PathOf("state/traffic.sock"));
        return new Proxy("Skep", TrafficProcess(), port);
    }

    // The daemon takes no part in requests.
    private int TrafficProcess() => System.Diagnostics.Process.GetProcessesByName("swarmd-traffic")
        .Single(p => File.ReadAllText($"/proc/{p.Id}/cmdline").Contains(_directory, StringComparison.Ordinal)).Id;

    private Proxy StartTraefik(int port)
    {
        string routes = Write("traefik.toml", $$"""
            [http.routers.bench]
            rule = "Host(`{{Host}}`)"
            service = "bench"
            tls = {}
            [[http.services.bench.loadBalancer.servers]]
            url = "http://127.0.0.1:{{BackendPort}}"
            [[tls.certificates]]
            certFile = "{{PathOf("site.pem")}}"
            keyFile = "{{PathOf("site.pem.key")}}"
            """);
        int pid = Start(
            "traefik", $"--entrypoints.websecure.address=127.0.0.1:{port}", $"--providers.file.filename={routes}",
            "--global.checknewversion=false", "--global.sendanonymoususage=false");
        return new Proxy("Traefik", pid, port);
    }

    private Proxy StartHaproxy(int port)
    {
        string configuration = Write("haproxy.cfg", $"""
            global
             maxconn 1000
            {HaproxyDefaults}
            listen bench
             bind 127.0.0.1:{port} ssl crt {PathOf("site.pem")} alpn h2,http/1.1
             option forwardfor
             http-request set-header X-Forwarded-Proto https
             http-reuse always
             server task 127.0.0.1:{BackendPort}
            """);
        return new Proxy("HAProxy", Start("/usr/sbin/haproxy", "-f", configuration), port);
    }

    private string Write(string name, string text)
    {
        File.WriteAllText(PathOf(name), text + "\n");
        return PathOf(name);
    }

    private int Start(string program, params string[] arguments)
    {
        _processes.Add(Process.Start("sh", ["-c", $"exec \"$@\" >>{PathOf("output.log")} 2>&1", "sh", program, .. arguments]));
        return _processes[^1].Id;
    }

    private async Task UntilSucceedsAsync(string what, string program, params string[] arguments)
    {
        string failure = "";
        try
        {
            await Machine.UntilAsync(what, TimeSpan.FromMinutes(1), TimeSpan.FromMilliseconds(200), async () =>
            {
                try
                {
                    await Machine.RunAsync(program, arguments);
                    return true;
                }
                catch (InvalidOperationException e)
                {
                    failure = e.Message;
                    return false;
                }
            });
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"{e.Message}: {failure}\n{File.ReadAllText(PathOf("output.log"))}", e);
        }
    }
}
