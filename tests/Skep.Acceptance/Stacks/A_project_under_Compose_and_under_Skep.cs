using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

/// <summary>
/// Docker Compose is the judge. A probe records what an application can notice, on the same engine under both. The differences are those
/// in the table of docs/reference/compose.md.
/// </summary>
public sealed class A_project_under_Compose_and_under_Skep
{
    internal const string Compose = """
        services:
          seed:
            image: busybox
            command: [sh, -c, "echo seeded >> /state/seeds"]
            volumes: [./state:/state]
          db:
            image: busybox
            hostname: db-host
            command: [sh, -c, "trap 'exit 0' TERM; echo db > /index.html; httpd -h /; while :; do sleep 0.1; done"]
            healthcheck: { test: "wget -qO- db", interval: 200ms }
            restart: always
            networks:
              back.net: { aliases: [sql], ipv4_address: 10.78.0.200 }
          migrate:
            image: busybox
            command: [sh, -c, "wget -qO /shared/migrated db"]
            volumes: [shared:/shared]
            networks: [back.net]
            depends_on: { db: { condition: service_healthy } }
          app:
            image: busybox
            pull_policy: never
            entrypoint: [sh]
            command: [/probe/probe.sh, "an argument"]
            environment: { VERSION: "${VERSION}", OVERRIDDEN: inline }
            env_file: app.env
            hostname: app-host
            working_dir: /shared
            user: "0:5"
            group_add: ["7"]
            init: true
            read_only: true
            stop_signal: SIGUSR1
            stop_grace_period: 5s
            sysctls: { net.core.somaxconn: 777 }
            ulimits: { nofile: { soft: 1000, hard: 2000 } }
            cap_add: [NET_ADMIN]
            cap_drop: [MKNOD]
            security_opt: [no-new-privileges]
            oom_score_adj: 100
            extra_hosts: [legacy=10.9.9.9]
            dns_search: [example.test]
            shm_size: 8m
            tmpfs: [/scratch]
            devices: [/dev/zero:/dev/probe]
            device_cgroup_rules: ["c 1:5 r"]
            cgroup: host
            dns_opt: [attempts:4]
            links: ["db:linked"]
            mem_limit: 64m
            pids_limit: 99
            tty: true
            stdin_open: true
            labels: { team: bees }
            ports: ["8099:80"]
            logging: { driver: json-file, options: { max-size: 1m } }
            secrets: [token]
            configs: [{ source: motd, target: /motd }]
            volumes: [./state:/state, ./probe:/probe:ro, shared:/shared]
            networks: [back.net]
            restart: unless-stopped
            depends_on: { migrate: { condition: service_completed_successfully } }
        networks:
          back.net: { ipam: { config: [{ subnet: 10.78.0.0/24 }] } }
        volumes:
          shared:
        secrets:
          token: { file: ./token }
        configs:
          motd: { file: ./token }
        """;

    private const string Probe = """
        trap 'echo stopped by USR1 >> /state/events; exit 0' USR1
        echo "started with version $VERSION" >> /state/events
        echo "argument: $1; migrated: $(cat migrated)" > /scratch/facts
        echo app > /scratch/index.html
        until timeout 5 wget -qO /dev/null db; do sleep 0.1; done
        {
          address=$(ping -c 1 app | sed -n 's/^PING.*(\(.*\)):.*/\1/p')
          httpd -p $address:80 -h /scratch && echo "binds its service's name"
          for name in app app-host db db-host sql linked 10.78.0.200; do echo "$name: $(timeout 5 wget -qO- $name)"; done
          env | sort
          hostname; pwd; id -u; id -G; umask; ulimit -Sn; ulimit -Hn
          echo "parent: $PPID"
          grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status
          cat /proc/sys/net/core/somaxconn /proc/self/oom_score_adj /run/secrets/token /motd
          grep legacy /etc/hosts; grep ^search /etc/resolv.conf; grep -o 'attempts:[0-9]*' /etc/resolv.conf
          readlink /proc/self/ns/cgroup; head -c 1 /dev/probe | od -An
          df -k /dev/shm | awk 'NR == 2 { print $2 }'
          for path in / /state /probe /shared /scratch; do touch $path/w 2>/dev/null && echo "$path is writable"; done
          ls /probe /shared
        } >> /scratch/facts 2>&1
        cp /scratch/facts /state/facts.new && mv /state/facts.new /state/facts
        while ! rm /state/crash 2>/dev/null; do sleep 0.1; done
        exit 1
        """;

    [Fact]
    public async Task Notices_the_same_after_the_start_a_crash_a_redeployment_and_a_restart_of_the_engine()
    {
        await using LanCluster c = await LanCluster.StartAsync(1, static _ => ["--allow-host-access", "privileged,devices"]);
        LanNode node = c[1];
        using Project underCompose = NewProject(c), underSkep = NewProject(c);

        List<string> expected = await ObserveAsync(c, underCompose, () => underCompose.ComposeAsync(node, "up", "--detach"));
        _ = (await underCompose.ComposeAsync(node, "down", "--volumes")).Ok;
        List<string> observed = await ObserveAsync(c, underSkep, () => underSkep.StackAsync(node, "deploy"));

        Assert.Contains("binds its service's name\napp: app\napp-host: app\ndb: db\n", expected[0], StringComparison.Ordinal);
        Assert.All(expected.Zip(observed), static step => Assert.Equal(step.First, step.Second));

        // Each docker compose up starts containers that have exited.
        Assert.Equal(("seeded\nseeded\n", "seeded\n"), (underCompose.Read("state/seeds"), underSkep.Read("state/seeds")));
    }

    private static Project NewProject(LanCluster c)
    {
        var project = new Project(c, "judged", Compose);
        project.Write("probe/probe.sh", Probe);
        project.Write("app.env", "FROM_FILE='a b'\nOVERRIDDEN=file\n");
        project.Write("token", "secret\n");
        project.Write("state/events", "");
        return project;
    }

    // The published port, and the settings that only the engine shows.
    private static async Task<string> ObserveFromOutsideAsync(LanCluster c)
    {
        string page = "";
        await c.UntilAsync("the published port responds", async () =>
            (page = await c.Outside.RunAsync($"curl --silent --noproxy '*' --max-time 2 http://{c[1].Address}:8099/ || true")).Length > 0);
        const string Format = "{{with .HostConfig}}{{.Memory}} {{.PidsLimit}} {{.LogConfig}}{{end}} "
            + "{{with .Config}}{{.Tty}} {{.OpenStdin}} {{.Labels.team}}{{end}}";
        const string OfApp = "--filter label=com.docker.compose.project=judged --filter label=com.docker.compose.service=app";
        string docker = $"{CondaPrograms.Docker} --host unix://{c[1].Machine.Engine.Socket}";
        return page + await c.Outside.RunAsync($"{docker} inspect --format '{Format}' $({docker} ps --quiet {OfApp})");
    }

    private static async Task<List<string>> ObserveAsync(LanCluster c, Project project, Func<Task<Said>> deploy)
    {
        List<string> steps = [];
        await DeployAsync(version: 1);
        await RecordAsync();

        project.Write("state/crash", "");
        await RecordAsync();

        await DeployAsync(version: 2);
        await RecordAsync();

        await c[1].Machine.Engine.StopAsync();
        await c[1].Machine.Engine.StartAgainAsync();
        await RecordAsync();
        return steps;

        async Task DeployAsync(int version)
        {
            project.Write(".env", $"VERSION={version}\n");
            _ = (await deploy()).Ok;
        }

        async Task RecordAsync()
        {
            await c.UntilAsync("the probe has recorded its facts", () => Task.FromResult(project.Read("state/facts").Length > 0));
            steps.Add(project.Read("state/facts") + project.Read("state/events") + await ObserveFromOutsideAsync(c));
            File.Delete(project.PathOf("state/facts"));
        }
    }
}
