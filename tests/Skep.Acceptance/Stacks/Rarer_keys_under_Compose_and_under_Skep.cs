using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

/// <summary>The keys that exclude those of <see cref="A_project_under_Compose_and_under_Skep"/>, or need services of their own.</summary>
public sealed partial class Rarer_keys_under_Compose_and_under_Skep
{
    private const string Compose = """
        include: [included.yaml]
        services:
          hosted:
            extends: { file: base.yaml, service: probe }
            environment: { NAME: hosted }
            privileged: true
            pid: host
            ipc: host
            uts: host
            network_mode: host
            runtime: io.containerd.runc.v2
          limited:
            extends: { file: base.yaml, service: probe }
            environment: { NAME: limited, PEERS: "pair" }
            platform: linux
            label_file: labels.env
            cpus: 0.5
            mem_limit: 64m
            memswap_limit: 96m
            mem_swappiness: 10
            mem_reservation: 8m
            dns: [10.9.9.53]
            expose: ["80"]
            networks: { closed: { ipv6_address: "fd78::9" } }
            depends_on: [pair]
          sidecar:
            extends: { file: base.yaml, service: probe }
            environment: { NAME: sidecar, PEERS: "localhost pair" }
            network_mode: service:limited
            cpu_quota: 20000
            cpu_period: 50000
          pair:
            image: busybox
            command: [sh, -c, "trap 'exit 0' TERM; echo pair > /index.html; httpd -h /; while :; do sleep 0.1; done"]
            networks: [closed]
            scale: 2
          unselected:
            extends: { file: base.yaml, service: probe }
            environment: { NAME: unselected }
            profiles: [other]
        networks:
          closed:
            internal: true
            enable_ipv6: true
            ipam: { config: [{ subnet: 10.79.0.0/24 }, { subnet: "fd78::/64" }] }
        """;

    private const string Included = """
        services:
          bridged:
            extends: { file: base.yaml, service: probe }
            environment: { NAME: bridged }
            network_mode: bridge
            deploy: { replicas: 1, resources: { limits: { cpus: "0.25", memory: 32m, pids: 50 } } }
        """;

    private const string Base = """
        services:
          probe:
            image: busybox
            command: [sh, /probe/probe.sh]
            volumes: [./state:/state, ./probe:/probe:ro]
        """;

    // The kernel's view of the limits is the judge, because an engine has several ways to express one.
    private const string Probe = """
        trap 'exit 0' TERM
        echo $NAME > /index.html
        [ $NAME != limited ] || httpd -h /
        {
          for peer in $PEERS; do until timeout 5 wget -qO- $peer 2>/dev/null; do sleep 0.1; done; done
          if [ $NAME = hosted ]; then for kind in pid ipc uts net; do readlink /proc/self/ns/$kind; done; fi
          grep -E '^(CapEff|Seccomp:)' /proc/self/status
          echo "default routes: $(grep -c '^[^[:space:]]*.00000000' /proc/net/route)"
          echo "has its IPv6 address: $(grep -c '^fd780*9 ' /proc/net/if_inet6)"
          cd /sys/fs/cgroup
          if [ $NAME != hosted ]; then
            quota=$(cat cpu.max cpu/cpu.cfs_quota_us cpu/cpu.cfs_period_us 2>/dev/null)
            echo $quota | awk '{ print "CPUs:", ($1 + 0 > 0 ? $1 / $2 : "all") }'
            cat memory.max memory.swap.max memory/memory.limit_in_bytes memory/memory.memsw.limit_in_bytes 2>/dev/null
            cat memory/memory.swappiness pids.max pids/pids.max 2>/dev/null
          fi
        } > /facts 2>&1
        cp /facts /state/new-$NAME && mv /state/new-$NAME /state/$NAME
        while :; do sleep 0.1; done
        """;

    private static readonly string[] Probes = ["hosted", "limited", "sidecar", "bridged"];

    // No machine of the tests has a GPU, and cgroupns_mode is another name for cgroup.
    private static readonly string[] NotCompared = ["gpus", "devices", "cgroupns_mode"];

    [Fact]
    public async Task Give_containers_the_same_namespaces_limits_and_networks()
    {
        await using LanCluster c = await LanCluster.StartAsync(1, static _ => ["--allow-host-access", "privileged,security-opt"]);
        using Project underCompose = NewProject(c), underSkep = NewProject(c);

        _ = (await underCompose.ComposeAsync(c[1], "up", "--detach")).Ok;
        string expected = await ObserveAsync(c, underCompose);
        _ = (await underCompose.ComposeAsync(c[1], "down")).Ok;
        _ = (await underSkep.StackAsync(c[1], "deploy")).Ok;

        Assert.Contains("sidecar:\nlimited\npair\n", expected, StringComparison.Ordinal);
        Assert.Equal(expected, await ObserveAsync(c, underSkep));
    }

    [Fact]
    public void Complete_the_list_of_keys_that_the_reference_calls_honored()
    {
        string reference = File.ReadAllText(Path.Combine(Repository.Root, "docs/reference/compose.md"));
        string table = reference[reference.IndexOf("### Honored", StringComparison.Ordinal)..].Split("### Warnings")[0];
        string files = Compose + Included + Base + A_project_under_Compose_and_under_Skep.Compose;

        IEnumerable<string> keys =
            from row in table.Split('\n')
            where row.StartsWith("| `", StringComparison.Ordinal)
            from key in QuotedKey().Matches(row.Split('|')[1].Replace("with `host`", "", StringComparison.Ordinal))
            select key.Groups[1].Value.Split('.')[^1];

        Assert.All(keys.Except(NotCompared), key => Assert.Contains($" {key}:", files, StringComparison.Ordinal));
    }

    [GeneratedRegex("`([a-z_0-9.*]+)`")]
    private static partial Regex QuotedKey();

    private static Project NewProject(LanCluster c)
    {
        var project = new Project(c, "rare", Compose);
        project.Write("included.yaml", Included);
        project.Write("base.yaml", Base);
        project.Write("probe/probe.sh", Probe);
        project.Write("labels.env", "team=bees\n");
        project.Write("state/keep", "");
        return project;
    }

    private static async Task<string> ObserveAsync(LanCluster c, Project project)
    {
        await c.UntilAsync("all probes have recorded", () => Task.FromResult(Probes.All(name => project.Read($"state/{name}").Length > 0)));
        const string Format = "{{index .Config.Labels \"team\"}} {{.HostConfig.Runtime}}";
        string docker = $"{CondaPrograms.Docker} --host unix://{c[1].Machine.Engine.Socket}";
        string containers = await c.Outside.RunAsync($"{docker} inspect --format '{Format}' $({docker} ps --quiet) | sort");
        return string.Concat(Probes.Select(name => $"{name}:\n{project.Read($"state/{name}")}")) + containers;
    }
}
