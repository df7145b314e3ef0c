using System.Net;
using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Install;
using Skep.Acceptance.Networks;
using Skep.Api;
using Skep.TestEngine;

namespace Skep.Acceptance.Vm;

/// <summary>
/// The life of a Debian 13 server with its own kernel, systemd, cgroup v2 and AppArmor. A boot takes minutes, so the steps share one
/// machine, and each builds on those before it. Only <c>./test --vm</c> runs them.
/// </summary>
[Trait("Speed", "vm")]
public sealed class A_stock_server(ServerOnLan server, Packages packages) : IClassFixture<ServerOnLan>
{
    private const string OnServer = $"--constraint=node.hostname=={VirtualMachine.Name}";
    private const string ImportImage = """import --change 'CMD ["/bin/echo-server", "serve", "80"]' echo.tar docker.io/library/echo:1""";
    private const string Logs = "cat /var/lib/docker/volumes/data/_data/log /srv/process/log | xargs";

    private LanCluster C => server.Cluster;

    private VirtualMachine Vm => server.Vm;

    [Fact]
    public async Task Step_1_Joins_with_the_last_release_and_keeps_its_tasks_through_the_upgrade()
    {
        await Vm.CopyInAsync(Release.Latest.Package, "/tmp/released.deb");
        await Vm.RunAsync($"""
            docker {ImportImage}
            install -d -m 777 /srv/process
            install -m 666 /dev/null /srv/process/log
            apt-get install -y /tmp/released.deb
            swarmd install --join-addr {C.Skep.Address} --join-token {await C.Skep.WorkerTokenAsync()} \
                --allow-host-access privileged --allow-root-tasks
            """);
        await C.CreateNetworkAsync("app");
        await C.StartEchoAsync("peer", 1, C[1].Only, "--network", "app", "--publish", "8081:80");
        await C.CreateEchoAsync("web", OnServer, "--network", "app", "--publish", "8080:80");
        string[] slowToStop = [OnServer, "--stop-signal", "SIGINT", "--stop-grace-period", "3m"];
        await C.Skep.OkAsync(
        [
            "service", "create", "--name", "db", .. slowToStop, "--network", "app", "--mount", "source=data,target=/data",
            EchoServer.Image, "sh", "-c", Recorder("/data/log", "sleep 5; echo-server call peer 80"),
        ]);

        // Longer than the 90 seconds that systemd gives a service.
        await C.Skep.CreateAsync("process", Recorder("/srv/process/log", "sleep 95; echo | busybox nc 192.0.2.1 8081"), slowToStop);
        await UntilRunsAsync("web", "db", "process");
        string running = await C.Skep.OkAsync("task", "ls", "--quiet");

        await Vm.CopyInAsync(await packages.DebAsync(), "/tmp/new.deb");
        await Vm.RunAsync("apt-get install -y /tmp/new.deb");

        await server.UntilPrintsAsync(Regex.Escape($"skep.version={SkepMark.Version}"), "node", "inspect", VirtualMachine.Name);
        await ServesAsync();
        Assert.Equal(running, await C.Skep.OkAsync("task", "ls", "--quiet"));
    }

    [Fact]
    public async Task Step_2_Is_told_which_ports_ufw_blocks_and_keeps_its_tasks_when_swarmd_restarts()
    {
        await C.Skep.OkAsync("node", "update", VirtualMachine.Name, "--allow-router");

        string output = await Vm.RunAsync("ufw allow 22/tcp; ufw --force enable; swarmd install --router-http :80");

        Assert.Matches("warn  firewall: ufw blocks .* To open: sudo ufw allow 80/tcp && sudo ufw allow 4789/udp\n", output);
        await server.UntilPrintsAsync("ufw blocks 80/tcp", "cluster", "status");
        await Vm.RunAsync("ufw allow 80/tcp && ufw allow 4789/udp");
        await server.UntilAsync("404", () => C.Outside.RunAsync($"curl -si --noproxy '*' -m 20 {VirtualMachine.Address}"));
        await ServesAsync();
        Assert.Equal("started started\n", await Vm.RunAsync(Logs));
    }

    [Fact]
    public async Task Step_3_Encrypts_with_the_kernels_WireGuard_against_wireguard_go()
    {
        await Vm.RunAsync("ufw allow 4244/udp");

        await server.UntilPrintsAsync(@"\w", "cluster", "update", "default", "--encrypt-traffic");

        await server.UntilPrintsAsync("encrypted by WireGuard", "cluster", "status");
        Assert.Matches(@"\n +wireguard ", await Vm.RunAsync("ufw delete allow 4789/udp; ip -details link show sk-wg"));
        Assert.Matches(@"\n +tun ", await C[1].Machine.RunAsync("ip -details link show sk-wg"));
        await ServesAsync();
        await C.Outside.Network.TransfersAsync(C[1].Address, 8080);
    }

    [Fact]
    public async Task Step_4_Stops_its_tasks_in_order_at_a_reboot_and_gets_them_back()
    {
        await Vm.ShutDownAsync();

        foreach (string service in (string[])["web", "db", "process"])
        {
            Assert.Contains(await C.Skep.TasksAsync(service), static task => TaskErrors.IsMachineShutdown(task.Status));
        }
        await C.UntilPrintsAsync("which was shut down", "service", "why", "db");
        await Vm.PowerOnAsync();
        await UntilRunsAsync("web", "db", "process");
        await server.UntilAsync("^started stopped started started stopped started\n", () => Vm.RunAsync(Logs));
        await ServesAsync();
        Assert.DoesNotMatch("ufw blocks", await Vm.RunAsync("journalctl --boot -u swarmd"));
    }

    [Fact]
    public async Task Step_5_Enforces_limits_and_runs_a_privileged_container()
    {
        await Vm.RunAsync("fallocate -l 256M /swap; chmod 600 /swap; mkswap /swap; swapon /swap");
        string[] limited = [OnServer, "--limit-memory", "16m", "--limit-cpu", "0.5", "--limit-pids", "40", "--restart-condition", "none"];
        const string show = "cd /sys/fs/cgroup$(busybox cut -d: -f3 /proc/self/cgroup); "
            + "echo $(cat memory.max memory.swap.max cpu.max pids.max); exec busybox dd if=/dev/zero of=/dev/null bs=100M count=1";

        await C.Skep.CreateAsync("hungry-process", show, [.. limited, "--user", "root"]);
        await C.Skep.OkAsync(
            ["service", "create", "--name", "hungry", .. limited, "--memory-swappiness", "10", EchoServer.Image, "sh", "-c", show]);
        await C.Skep.OkAsync(
            "service", "create", "--name", "privileged", OnServer, "--privileged", "--restart-condition", "none", EchoServer.Image,
            "sh", "-c", "mount -t tmpfs none /tmp && test -b /dev/vda && cat /proc/self/attr/current");

        foreach (string service in (string[])["hungry-process", "hungry"])
        {
            await server.UntilPrintsAsync("out of memory", "service", "why", service);
            await server.UntilPrintsAsync("16777216 16777216 50000 100000 40", "service", "logs", service);
        }
        await server.UntilPrintsAsync("unconfined", "service", "logs", "privileged");
        await C.RemoveAsync("hungry-process", "hungry", "privileged");
    }

    [Fact]
    public async Task Step_6_Returns_with_its_tasks_and_their_data_after_a_power_cut()
    {
        await Vm.CutPowerAsync();
        await C.UntilPrintsAsync("DOWN", "node", "ls");

        await Vm.PowerOnAsync();

        await server.UntilAsync("^(started stopped started started ?){2}\n", () => Vm.RunAsync(Logs));
        await ServesAsync();
        string report = Path.Combine(C.Skep.Directory, "report.tar.gz");
        await C.Skep.OkAsync("cluster", "diagnose", "--output", report, "--node-timeout", "50s");
        Assert.Contains("The machine is shutting down", (await Shell.RunAsync("tar", ["-xzOf", report])).Ok, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Step_7_Has_nothing_of_the_node_left_after_uninstall()
    {
        await Vm.RunAsync("touch /srv/process/log.hurry; swarmd uninstall --delete-data");

        Assert.DoesNotMatch("sk-[a-z]|skep|swarmd|sleep 100000|echo:1", await Vm.RunAsync("""
            ip link; ip rule; nft list ruleset; docker ps --all; docker network ls; ls /var/lib; find /etc/systemd
            ps -e -o args | grep -v 'swarmd-supervisor\|grep\|^\[kworker'
            """));
        Assert.Equal("data\n", await Vm.RunAsync("docker volume ls --quiet"));
    }

    [Fact]
    public async Task Step_8_Balances_TCP_through_a_PCI_card_under_DPDK()
    {
        const string card = VirtualMachine.SpareCard, own = "198.51.100.1";
        var client = IPAddress.Parse("198.51.100.100");
        await C.Outside.RunAsync($"ip address add {client}/24 dev eth0");
        await (await C.Lan.AddAsync("backends")).RunAsync($"""
            ip address add 203.0.113.2/24 dev eth0
            ip route add {client} via 203.0.113.1
            for port in 81 82; do TASK=$port {await EchoServer.PathAsync()} serve $port >/dev/null 2>&1 & done
            """);
        Assert.Matches($"{card} .*virtio-pci.*net_virtio", await Vm.RunAsync("swarmctl dataplane devices"));

        // Both cards are on one switch, and the first must not respond for the addresses of the second.
        await Vm.RunAsync($$"""
            echo '{ "services": [ { "name": "web", "address": "198.51.100.80", "port": 80, "backends":
                [ { "address": "203.0.113.2", "port": 81 }, { "address": "203.0.113.2", "port": 82 } ] } ] }' >table.json
            sysctl net.ipv4.conf.all.arp_ignore=1 vm.nr_hugepages=256
            modprobe vfio-pci
            swarmctl dataplane devices bind vfio-pci {{card}}
            systemd-run --unit dataplane swarmd dataplane --table /root/table.json \
                --port dpdk:{{card}},address={{own}}/24,address=203.0.113.1/24,tap=skep0
            """);

        await server.UntilAsync(" 0% packet loss", () => C.Outside.RunAsync($"busybox ping -c 2 -W 2 {own}"));
        await C.Outside.Network.ReachesAsync(IPAddress.Parse("198.51.100.80"), 80, ["81", "82"], seenAs: client);
        await C.Outside.Network.TransfersAsync(IPAddress.Parse("198.51.100.80"), 80);
        string route = await Tool.OutputAsync([.. C.Outside.Wrapper, "ssh", "-n", .. VirtualMachine.Login, own, $"ip route get {client}"]);
        Assert.Matches("dev skep0", route);
        Assert.Matches(VirtualMachine.SpareMac, await C.Outside.RunAsync($"ip neighbor show {own}"));

        await Vm.RunAsync($"systemctl stop dataplane; swarmctl dataplane devices unbind {card}; udevadm settle");
        Assert.Equal($"{VirtualMachine.SpareMac}\n", await Vm.RunAsync($"cat /sys/bus/pci/devices/{card}/virtio*/net/*/address"));
    }

    [Fact]
    public async Task Step_9_Becomes_an_encrypted_cluster_of_its_own_on_Podman_whose_stack_outlasts_a_reboot()
    {
        await Vm.CopyInAsync(await packages.DebAsync(), "/tmp/new.deb");
        string output = await Vm.RunAsync($"""
            apt-get install -y /tmp/new.deb
            ufw allow 22/tcp; ufw --force enable
            systemctl disable --now docker.socket docker containerd
            systemctl enable --now podman.socket
            podman {ImportImage}
            echo y | script --quiet --return --command 'swarmd install --engine-addr unix:///run/podman/podman.sock' /dev/null
            """);
        Assert.Matches(@"(?s)sudo ufw allow 4242/tcp.*WireGuard\?.*Encryption is turned on", output);
        await Vm.RunAsync($"""
            swarmctl stack deploy --resolve-image never --timeout 4m -c - app <<'END'
            services:
              db:
                image: echo:1
                pull_policy: never
                command: [sh, -c, "TASK=db echo-server serve 80 & {Recorder("/data/log", "sleep 5; echo-server resolve app_db")}"]
                stop_signal: SIGINT
                stop_grace_period: 1m
                healthcheck:
                  test: [CMD, "true"]
                ports: ["8090:80"]
                volumes: ["data:/data"]
            volumes:
              data:
            END
            """);

        await Vm.ShutDownAsync();
        await Vm.PowerOnAsync();

        await server.UntilAsync("db", async () => (await C.Outside.Network.EchoAsync(VirtualMachine.Address, 8090)).TaskId);
        Assert.Equal("started\nstopped\nstarted\n", await Vm.RunAsync("cat /var/lib/containers/storage/volumes/app_data/_data/log"));
        Assert.Matches("encrypted by WireGuard", await Vm.RunAsync("swarmctl cluster status"));
    }

    // A script that logs its start, a SIGTERM, and a stop by SIGINT during which a command has succeeded.
    private static string Recorder(string log, string whileStopping) =>
        $"trap 'test -e {log}.hurry && exit; {whileStopping} && echo stopped >>{log}; exit' INT; trap 'echo SIGTERM >>{log}' TERM; "
        + $"echo started >>{log}; busybox sync; sleep 100000 & wait";

    private Task UntilRunsAsync(params string[] services) => Task.WhenAll(services.Select(service => server.UntilAsync(
        $"\"{WireNames.Of(TaskState.Running)}\"",
        async () => string.Join('\n', (await C.Skep.TasksAsync(service)).Select(static task => task.Status)))));

    // Each request enters at the node that does not have the task.
    private async Task ServesAsync()
    {
        foreach ((IPAddress node, int port) in ((IPAddress, int)[])[(C[1].Address, 8080), (VirtualMachine.Address, 8081)])
        {
            await server.UntilAsync($"^{C.Outside.Address}$", async () => $"{(await C.Outside.Network.EchoAsync(node, port)).Peer}");
        }
    }
}
