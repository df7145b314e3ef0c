using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Skep.Bench.Shared;

namespace Skep.Bench.Nomad;

/// <summary>Nomad, with raw_exec tasks. A write creates a variable. In its favor, it has neither TLS nor task logs.</summary>
internal sealed class NomadCluster : IOrchestrator
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });
    private static readonly string Variable = $$"""{ "Items": { "data": "{{new string('x', 128)}}" } }""";

    private readonly List<Process> _agents = [];

    public async Task StartAsync()
    {
        for (int server = 0; server < IOrchestrator.Servers; server++)
        {
            string directory = DirectoryOf(server);
            await File.WriteAllTextAsync(directory + ".hcl", Configuration(server, directory));
            _agents.Add(Process.Start("sh", ["-c", "exec nomad agent -config \"$0.hcl\" >\"$0.log\" 2>&1", directory]));
        }
        await LeaderAsync();
    }

    public async Task StopAsync()
    {
        foreach ((int server, Process agent) in _agents.Index())
        {
            agent.Kill();
            await agent.WaitForExitAsync();
            Directory.Delete(DirectoryOf(server), recursive: true);
        }
        _agents.Clear();
    }

    public Task UntilNodesAreReadyAsync() => Measurements.UntilAsync("the nodes", async () =>
        (await TryGetAsync("nodes"))?.AsArray().Count(static n => (string?)n!["Status"] == "ready") == IOrchestrator.Servers, 100);

    public async Task<int> LeaderAsync()
    {
        string? address = null;
        await Measurements.UntilAsync("a leader", async () => (address = (string?)await TryGetAsync("status/leader")) is [_, ..], 50);
        return Enumerable.Range(0, IOrchestrator.Servers).Single(server => address == $"127.0.0.1:{PortOf(server) + 1}");
    }

    public async Task<bool> TryWriteAsync(int server)
    {
        using var content = new StringContent(Variable);
        using HttpResponseMessage response = await Http.PutAsync($"{UrlOf(server)}/v1/var/{Guid.NewGuid():N}", content);
        return response.IsSuccessStatusCode;
    }

    public async Task DeployAsync(string name, int replicas, int seconds)
    {
        string file = Path.Combine(Path.GetTempPath(), name + ".nomad");
        await File.WriteAllTextAsync(file, $$"""
            job "{{name}}" {
              group "tasks" {
                count = {{replicas}}
                ephemeral_disk { size = 10 }
                restart { delay = "0s" }
                update {
                  max_parallel     = {{IOrchestrator.UpdateParallelism}}
                  health_check     = "task_states"
                  min_healthy_time = "0s"
                }
                task "sleep" {
                  driver = "raw_exec"
                  config {
                    command = "{{Processes.Sleep}}"
                    args    = ["{{seconds}}"]
                  }
                  logs {
                    disabled      = true
                    max_files     = 1
                    max_file_size = 1
                  }
                  resources {
                    cpu    = 10
                    memory = 64
                  }
                }
              }
            }
            """);
        await Machine.RunAsync("nomad", ["job", "run", "-detach", "-address", UrlOf(0), file]);
    }

    public void Kill(int server) => _agents[server].Kill();

    private static string DirectoryOf(int server) => Path.Combine(Path.GetTempPath(), $"nomad-{server}");

    private static int PortOf(int server) => 4646 + (10 * server);

    private static string UrlOf(int server) => $"http://127.0.0.1:{PortOf(server)}";

    private static string Configuration(int server, string directory) => $$"""
        name                 = "node-{{server}}"
        data_dir             = "{{directory}}"
        bind_addr            = "127.0.0.1"
        disable_update_check = true
        advertise { http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }
        ports { http = {{PortOf(server)}}, rpc = {{PortOf(server) + 1}}, serf = {{PortOf(server) + 2}} }
        consul { auto_advertise = false, server_auto_join = false, client_auto_join = false }
        limits { http_max_conns_per_client = 0 }
        server {
          enabled          = true
          bootstrap_expect = {{IOrchestrator.Servers}}
          server_join { retry_join = ["127.0.0.1:{{PortOf(0) + 2}}"], retry_interval = "100ms" }
          default_scheduler_config { scheduler_algorithm = "spread" }
        }
        client {
          enabled           = true
          network_interface = "lo"
          cpu_total_compute = 100000
          memory_total_mb   = 100000
          gc_max_allocs     = 1000
          options {
            "driver.allowlist"     = "raw_exec"
            "fingerprint.denylist" = "env_aws,env_azure,env_gce,env_digitalocean,consul,vault"
          }
        }
        plugin "raw_exec" {
          config { enabled = true }
        }
        """;

    private async Task<JsonNode?> TryGetAsync(string path)
    {
        try
        {
            return await Http.GetFromJsonAsync<JsonNode>($"{UrlOf(0)}/v1/{path}");
        }
        catch (HttpRequestException) when (_agents.TrueForAll(static agent => !agent.HasExited))
        {
            // It is not listening yet, or has no leader.
            return null;
        }
    }
}
