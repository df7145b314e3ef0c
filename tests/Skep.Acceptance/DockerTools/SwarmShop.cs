using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.DockerTools;

/// <summary>
/// A manager and two workers with a stack in Swarm's dialect, deployed by Docker's command line: a web service behind Traefik, a
/// migration job, PostgreSQL and Redis. Two more services hold a docker command, with the full and with the read-only socket.
/// </summary>
public sealed class SwarmShop : LanFixture
{
    internal const string Password = "not-for-proxies";

    private const string Compose = $$$"""
        version: "3.8"
        x-shell: &shell
          image: docker:1
          command: sleep 1000
          stop_signal: SIGKILL
        services:
          db:
            image: postgres:1
            user: nobody
            command:
              - sh
              - -c
              - |
                initdb -D /data -U postgres -A trust --no-sync
                echo host all all all trust >/data/pg_hba.conf
                exec postgres -D /data -h 0.0.0.0 -k /tmp
            stop_signal: SIGQUIT
            volumes: [data:/data]
            deploy:
              placement: { constraints: [node.hostname == node-3] }
          cache:
            image: redis:1
            command: redis-server --protected-mode no --save ""
            deploy:
              placement: { constraints: [node.role == manager] }
          migrate:
            image: postgres:1
            command: [sh, -c, "until psql -h db -U postgres -c 'create table visits (id serial)'; do sleep 1; done"]
            deploy:
              mode: replicated-job
              restart_policy: { condition: on-failure }
              placement: { constraints: [node.hostname != node-2] }
          web:
            image: postgres:1
            command: httpd -f -p 0.0.0.0:80 -h /www
            stop_signal: SIGKILL
            environment: { TASK: "{{.Task.ID}}", PASSWORD: {{{Password}}} }
            configs: [{ source: visit, target: /www/cgi-bin/visit, mode: 0555 }]
            secrets: [token]
            deploy:
              placement: { constraints: [node.hostname != node-2] }
              labels:
                traefik.enable: "true"
                traefik.http.routers.shop.rule: Host(`shop.test`)
                traefik.http.services.shop.loadbalancer.server.port: "80"
          proxy:
            image: traefik:1
            user: nobody
            read_only: true
            command:
              - traefik
              - --global.checkNewVersion=false
              - --entryPoints.web.address=:8000
              - --providers.swarm.exposedByDefault=false
              - --providers.swarm.refreshSeconds=1
            stop_signal: SIGKILL
            ports: ["8000:8000"]
            volumes: [/var/run/docker.sock:/var/run/docker.sock:ro]
            deploy:
              placement: { constraints: [node.hostname == node-2] }
              labels: { skep.engine-api: read-only }
          admin:
            <<: *shell
            volumes: [/var/run/docker.sock:/var/run/docker.sock]
            deploy:
              mode: global
              placement: { constraints: [node.hostname != node-3] }
          viewer:
            <<: *shell
            deploy:
              mode: global
              placement: { constraints: [node.hostname != node-3] }
              labels: { skep.engine-api: read-only }
        volumes:
          data:
        configs:
          visit: { file: ./visit }
        secrets:
          token: { file: ./token }
        """;

    private const string Visit = """
        #!/bin/sh
        printf 'Content-Type: text/plain\r\n\r\n'
        row=$(psql -h db -U postgres -qAtc 'insert into visits default values returning id' 2>&1)
        printf '%s|' "$row" "$(printf 'PING\r\nQUIT\r\n' | nc cache 6379 | head -c 5)" "$(cat /run/secrets/token)" "$TASK"
        """;

    /// <summary>A machine's <c>--listen-engine-api</c>.</summary>
    internal static string SocketOf(LanMachine machine) => Path.Combine(machine.Engine.Directory, "swarmd-docker.sock");

    /// <summary>Runs the current docker command line on a node's machine, against the node's socket.</summary>
    internal static Task<Said> DockerAsync(LanNode node, params string[] arguments) => Shell.RunAsync(
        node.Machine.Wrapper[0],
        [
            .. node.Machine.Wrapper[1..], CondaPrograms.Docker, "--config", Path.Combine(node.Machine.Engine.Directory, "cli"),
            "--host", "unix://" + SocketOf(node.Machine), .. arguments,
        ]);

    /// <summary>Requests the page through Traefik from outside, until it has reached PostgreSQL and Redis.</summary>
    /// <param name="task">The task of the web service that must respond; null for any.</param>
    /// <returns>The content of the secret.</returns>
    internal static async Task<string> VisitAsync(LanCluster c, string? task = null)
    {
        using HttpClient http = c.Outside.Network.CreateHttpClient();
        (http.Timeout, http.DefaultRequestHeaders.Host) = (TimeSpan.FromSeconds(10), "shop.test");
        string page = "";
        await Wait.Until(
            $"Traefik serves the page of {task ?? "a task"}",
            async () => (page = await http.GetStringAsync(new Uri($"http://{c[3].Address}:8000/cgi-bin/visit"))).Split('|')
                is [var row, "+PONG", _, var id, ""] && int.TryParse(row, out _) && id == (task ?? id),
            async () => $"{page}\n{(await c.Skep.CtlAsync("service", "logs", "shop_proxy")).Output}{await c.Skep.LogsAsync()}");
        return page.Split('|')[2];
    }

    internal Task<LanCluster> DeployedAsync()
    {
        Assert.SkipWhen(ImageTar.PostgresHome is null, "there is no PostgreSQL server (Debian: postgresql)");
        Assert.SkipUnless(File.Exists("/usr/bin/redis-server"), "there is no Redis server (Debian: redis-server)");
        _ = (CondaPrograms.Docker, CondaPrograms.Traefik);
        return GetAsync();
    }

    private protected override string[] FlagsOf(LanMachine machine) =>
        ["--listen-engine-api", SocketOf(machine), "--control-api-group", "root"];

    private protected override async Task PrepareAsync(LanCluster c)
    {
        string docker = CondaPrograms.Docker, traefik = CondaPrograms.Traefik;
        await Task.WhenAll(
            ImportAsync("postgres", ImageTar.Postgres, 1, 3),
            ImportAsync("redis", ImageTar.Redis, 1),
            ImportAsync("docker", tar => ImageTar.BusyboxWithLinked(tar, docker), 1, 2),
            ImportAsync("traefik", tar => ImageTar.BusyboxWithLinked(tar, traefik), 2));
        string directory = Directory.CreateDirectory(Path.Combine(c.Skep.Directory, "shop")).FullName;
        (string, string)[] files = [("stack.yaml", Compose), ("visit", Visit), ("token", "t0k3n")];
        foreach ((string name, string text) in files)
        {
            await File.WriteAllTextAsync(Path.Combine(directory, name), text);
        }

        _ = (await DockerAsync(c[1], "stack", "deploy", "--detach=true", "-c", Path.Combine(directory, "stack.yaml"), "shop")).Ok;

        Task ImportAsync(string image, Action<Stream> write, params int[] nodes) =>
            Task.WhenAll(nodes.Select(node => c[node].Machine.Engine.ImportAsync(image, "1", write)));
    }
}
