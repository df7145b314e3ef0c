using Docker.Swarmkit.V1;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

/// <summary>The stack shop: a web service, a migration job, PostgreSQL and Redis. Its files are in a directory of that name.</summary>
internal sealed class Shop(LanCluster c)
{
    private const int Port = 8000;

    private const string Compose = """
        services:
          db:
            image: postgres:1
            user: nobody
            command:
              - sh
              - -c
              - |
                test -f /data/PG_VERSION || initdb -D /data -U postgres -A trust --no-sync
                echo host all all all trust >/data/pg_hba.conf
                exec postgres -D /data -h 0.0.0.0 -k /tmp
            stop_signal: SIGINT
            volumes: [data:/data]
            healthcheck: { test: psql -h 127.0.0.1 -U postgres -c 'select 1', interval: 500ms, start_period: 2m }
            deploy: &quick { update_config: { monitor: 500ms } }
          cache:
            image: redis:1
            command: redis-server --protected-mode no --save ""
            deploy: *quick
          migrate:
            image: postgres:1
            command: [psql, -h, db, -U, postgres, -c, "${MIGRATION:-create table if not exists visits (id serial)}"]
            restart: "no"
            depends_on:
              db: { condition: service_healthy }
          web:
            image: postgres:1
            command: httpd -f -p 0.0.0.0:80 -h /www
            stop_signal: SIGKILL
            environment: { VERSION: "${VERSION:-1}" }
            ports: ["8000:80"]
            volumes: [./visit:/www/cgi-bin/visit:ro]
            configs: [greeting]
            secrets: [token]
            depends_on:
              migrate: { condition: service_completed_successfully }
              cache: { condition: service_started }
            deploy:
              replicas: 3
              placement: { max_replicas_per_node: 1 }
              update_config: { parallelism: 3, monitor: 500ms }
        volumes:
          data:
        configs:
          greeting: { file: ./greeting.txt }
        secrets:
          token: { file: ./token.txt }
        """;

    private const string Visit = """
        #!/bin/sh
        printf 'Content-Type: text/plain\r\n\r\n'
        row=$(psql -h db -U postgres -qAtc 'insert into visits default values returning id' 2>&1)
        cache=$(printf 'PING\r\nQUIT\r\n' | nc cache 6379 | head -c 5)
        printf '%s|' "$row" "$cache" "$VERSION" "$(cat /greeting)" "$(cat /run/secrets/token)"
        """;

    private static readonly string[] Services = ["shop_db", "shop_cache", "shop_web"];

    private readonly string _directory = Directory.CreateDirectory(Path.Combine(c.Skep.Directory, "shop")).FullName;

    /// <summary>The output of the first deployment.</summary>
    public string FirstOutput { get; private set; } = "";

    /// <summary>All tasks of the cluster after the first deployment.</summary>
    public IReadOnlyList<SwarmTask> FirstTasks { get; private set; } = [];

    public static async Task<Shop> DeployAsync(LanCluster c)
    {
        var shop = new Shop(c);
        shop.Write("compose.yaml", Compose);
        shop.Write("greeting.txt", "hello");
        shop.Write("token.txt", "first");
        shop.Write("visit", Visit);
        File.SetUnixFileMode(Path.Combine(shop._directory, "visit"), (UnixFileMode)0b111_101_101);
        shop.FirstOutput = (await shop.RunAsync("deploy")).Ok;
        shop.FirstTasks = (await c.Skep.Control.ListTasksAsync(new())).Tasks;
        return shop;
    }

    public void Write(string name, string text) => File.WriteAllText(Path.Combine(_directory, name), text);

    /// <summary>Runs a stack command in the shop's directory.</summary>
    public Task<Said> RunAsync(params string[] arguments) => Shell.RunAsync(
        "env", ["-C", _directory, $"SWARM_SOCKET={c.Skep.Socket}", Programs.Swarmctl, "stack", .. arguments],
        timeout: TimeSpan.FromMinutes(3));

    /// <summary>The running tasks of all services except the job.</summary>
    public async Task<SwarmTask[]> TasksAsync() =>
        [.. (await Task.WhenAll(Services.Select(c.Skep.RunningAsync))).SelectMany(static tasks => tasks).OrderBy(static t => t.Id)];

    /// <summary>Requests the page from outside the cluster, until it has reached both PostgreSQL and Redis.</summary>
    public async Task<Page> VisitAsync(int node = 1)
    {
        using HttpClient http = c.Outside.Network.CreateHttpClient();
        http.Timeout = TimeSpan.FromSeconds(10);
        string page = "";
        await Wait.Until(
            "the page shows a new row of PostgreSQL and the response of Redis",
            async () => (page = await http.GetStringAsync(new Uri($"http://{c[node].Address}:{Port}/cgi-bin/visit"))).Split('|')
                is [var row, "+PONG", ..] && int.TryParse(row, out _),
            async () => page + await c.Skep.LogsAsync());
        string[] parts = page.Split('|');
        return new(int.Parse(parts[0], System.Globalization.CultureInfo.InvariantCulture), parts[2], parts[3], parts[4]);
    }

    /// <param name="Visits">The number of the row that the request has added to the database.</param>
    public sealed record Page(int Visits, string Version, string Greeting, string Token);
}
