using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Hosts;

public sealed class Firewalls_of_hosts
{
    // What Docker 29 installs with --firewall-backend nftables, as far as it drops connections.
    private const string DockersTable = """
        nft -f - <<'END'
        table ip docker-bridges {
            chain filter-FORWARD {
                type filter hook forward priority filter;
                oifname "sk-b*" iifname != "sk-b*" ct state new drop
                oifname "docker0" iifname != "docker0" ct state new drop
            }
        }
        END
        """;

    [Fact]
    public async Task Dockers_nftables_backend_passes_published_ports_and_nothing_else_even_after_a_flush()
    {
        await using LanCluster c = await LanCluster.StartAsync(2);
        await c[2].Machine.RunAsync(DockersTable);
        await Task.WhenAll(c.CreateNetworkAsync("open"), c.CreateNetworkAsync("closed", "--internal"));
        (int Port, string? Network)[] kinds = [(8081, "open"), (8082, "closed"), (8083, null)];
        LanTask[][] tasks = await Task.WhenAll(kinds.Select(kind => c.StartEchoAsync(
            $"echo-{kind.Port}", 1, [c[2].Only, .. Reachability.Publish(kind.Port), $"--network={kind.Network ?? "bridge"}"])));
        Task ArePublishedAsync() => Task.WhenAll(
            from node in c.Nodes
            from i in Enumerable.Range(0, kinds.Length)
            select c.Outside.Network.ReachesAsync(node.Address, kinds[i].Port, tasks[i]));
        Task AreClosedAsync() => Task.WhenAll(kinds.Select((kind, i) => tasks[i][0].IsClosedToAsync(c.Outside, kind.Network)));

        await ArePublishedAsync();
        await AreClosedAsync();

        // Only the engine's table is left, with Skep's rule in it.
        c[2].Daemon.Signal(Posix.Stop);
        await c[2].Machine.RunAsync("nft list table ip docker-bridges >/run/kept; nft flush ruleset; nft -f /run/kept");
        await AreClosedAsync();

        // No rule is left, and nothing repairs them.
        await c[2].Machine.RunAsync("nft flush ruleset");
        await Task.WhenAll(tasks[0][0].IsClosedToAsync(c.Outside, "open"), tasks[1][0].IsClosedToAsync(c.Outside, "closed"));

        // Only Skep's table comes back.
        c[2].Daemon.Signal(Posix.Continue);
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, c[1].Address, kinds[0].Port, tasks[0]);
        await AreClosedAsync();

        await c[2].Machine.RunAsync(DockersTable);
        await ArePublishedAsync();
    }

    [Fact]
    public async Task A_table_that_drops_forwarded_packets_keeps_tasks_away_until_the_advice_is_followed()
    {
        await using LanCluster c = await LanCluster.StartAsync(0);
        LanMachine machine = await c.AddMachineAsync("node-1");
        await machine.RunAsync("""
            nft add table inet mine
            nft 'add chain inet mine forward { type filter hook forward priority 0; policy drop; }'
            nft 'add rule inet mine forward ct state vmap { established : accept, related : accept, invalid : drop }'
            nft 'add rule inet mine forward iifname "docker0" accept'
            """);
        await c.JoinAsync(machine);
        const string problem = "the nftables table inet mine drops the traffic of overlay networks";
        await c.UntilPrintsAsync(problem, "cluster", "status");
        await c.CreateNetworkAsync("app");

        await c.CreateEchoAsync("web", ["--network", "app", .. Reachability.Publish(8080)]);

        await c.UntilPrintsAsync(problem, "service", "why", "web");
        Assert.Equal("", (await c.Skep.TasksAsync("web")).Single().NodeId);
        await FollowAdviceAsync(machine, problem);
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, machine.Address, 8080, await c.TasksAsync("web", 1));
    }

    [Fact]
    [Needs("ufw")]
    public async Task A_router_behind_ufw_is_reported_until_the_advice_is_followed()
    {
        await using LanCluster c = await LanCluster.StartAsync(0);
        LanMachine machine = await c.Lan.AddAsync("node-1");
        await machine.StartEngineAsync();
        await machine.RunAsync("""
            cp -a /etc/ufw /run/ufw
            mount --bind /run/ufw /etc/ufw
            sed -i 's/^LOGLEVEL=.*/LOGLEVEL=off/' /etc/ufw/ufw.conf
            ufw allow from 192.0.2.0/28
            ufw --force enable
            """);
        await c.JoinAsync(machine, "--router-http", ":80");
        await c.Skep.CreateAsync("site", "exec busybox httpd -f -p 8000", "--route", "site.test:8000");

        const string problem = @"ufw blocks 80/tcp \(--router-http\)\. To open: sudo ufw allow 80/tcp";
        await c.UntilPrintsAsync(problem, "cluster", "status");
        await c.UntilPrintsAsync(problem, "service", "why", "site");
        await c.UntilPrintsAsync("ufw blocks", "route", "ls");
        await c.Outside.RunAsync("! busybox nc -w 1 192.0.2.1 80 </dev/null");

        await FollowAdviceAsync(machine, problem, "--router-http :80");

        await c.Outside.RunAsync("curl --silent --noproxy '*' --max-time 30 192.0.2.1");
        await c.UntilPrintsAsync(@"\A(?s:(?!ufw).)*\z", "cluster", "status");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Needs("firewalld")]
    public async Task With_firewalld_as_advised_IPv6_clients_reach_tasks_through_other_nodes(bool hasPodman)
    {
        await using LanCluster c = await LanCluster.StartAsync(1);
        LanMachine machine = await c.Lan.AddAsync("node-2");
        await machine.RunAsync("""
            cp -a /etc/firewalld /run/firewalld.etc
            mount --bind /run/firewalld.etc /etc/firewalld
            mkdir /run/dbus
            dbus-daemon --system >/dev/null 2>&1
            firewalld --nofork --log-target file --log-file /run/firewalld.log >/dev/null 2>&1 &
            """);
        await c.UntilAsync("firewalld runs", async () => await machine.RunAsync("firewall-cmd --state") == "running\n");
        Assert.Contains("fib saddr . mark . iif oif missing drop", await machine.RunAsync("nft list ruleset"), StringComparison.Ordinal);
        await FollowAdviceAsync(machine, @"firewalld blocks 4242/tcp \(--listen-remote-api\), 4789/udp");
        await EchoServer.ImportAsync(await machine.StartEngineAsync(hasPodman ? EngineBuild.Of(CondaPrograms.Podman) : null));
        if (hasPodman)
        {
            await FollowAdviceAsync(machine, "firewalld drops the traffic between Podman", $"--engine-addr unix://{machine.Engine.Socket}");
        }
        LanNode node = await c.JoinAsync(machine);
        await c.CreateNetworkAsync("app", "--ipv6");

        LanTask[] web = await c.StartEchoAsync("web", 2, [node.Only, "--network", "app", .. Reachability.Publish(8086)]);

        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address, c[1].Address, 8086, web);
        await c.Outside.Network.IsSeenAsAsync(c.Outside.Address6, c[1].Machine.Address6, 8086, web);
        await machine.RunAsync("firewall-cmd --reload");
        await web[0].Network.ReachesAsync(web[1].AddressOn("app"), EchoServer.Port, web[1]);
    }

    // Runs the commands that preflight prints, after which it must be content.
    private static async Task FollowAdviceAsync(LanMachine machine, string problem, string flags = "")
    {
        Task<string> CheckAsync() => machine.RunAsync($"{Programs.Swarmd} preflight -d /run/state {flags} | grep ' firewall: '");
        string line = await CheckAsync();
        Assert.Matches($"^warn  firewall: {problem}", line);
        await machine.RunAsync(Regex.Match(line, "sudo .*").Value.Replace("sudo ", "", StringComparison.Ordinal));
        Assert.StartsWith("ok    firewall: no rule", await CheckAsync(), StringComparison.Ordinal);
    }
}
