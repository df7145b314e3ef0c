using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Managers.Storms;
using Skep.TestEngine;

namespace Skep.Acceptance.Install;

/// <summary>What <c>swarmd preflight</c> says on real machines, beside a manager that runs.</summary>
public sealed class PreflightTests(OneNode node) : IClassFixture<OneNode>, IAsyncDisposable
{
    private readonly string _directory = Path.Combine(Path.GetTempPath(), "skep-preflight-" + Path.GetRandomFileName());

    private string[] Usual => At($"127.0.0.1:{Ports.Free()}");

    // Nothing was made that would have to be removed.
    public async ValueTask DisposeAsync()
    {
        await node.TellAsync();
        Assert.False(Path.Exists(_directory) || Path.Exists(_directory + ".sock"));
    }

    [Fact]
    public async Task Names_the_program_that_has_the_port()
    {
        SkepCluster c = await node.GetAsync();
        string port = c.Address.Split(':')[1];
        string[] flags = At(c.Address);

        await SaysAsync($"ERROR port: {port} is in use by swarmd (pid {c.Manager.Pid}). Stop it, ", 1, flags);
        await SaysAsync("ok    port: skipped (--ignore-check)", 0, [.. flags, "--ignore-check", "port"]);
    }

    [Fact]
    public async Task Has_nothing_against_the_node_that_runs()
    {
        SkepCluster c = await node.GetAsync();
        string id = (await c.OkAsync("cluster", "ls", "-q")).Trim();
        string[] flags = At(c.Address, c.Manager.StateDirectory);

        await SaysAsync($"ok    cluster: this machine is already in cluster {id} (manager); nothing to do", 0, flags);
        await SaysAsync(
            $"ok    port: this node's own swarmd (pid {c.Manager.Pid}) serves {c.Address.Split(':')[1]}", 0, flags);
    }

    [Fact]
    public async Task Tells_which_addresses_the_machine_has_instead() => await SaysAsync(
        "ERROR address: 198.51.100.7 is not a local address. It has ", 1, At("198.51.100.7:4242"));

    [Fact]
    public async Task Reports_a_firewall_that_rejects_connections()
    {
        await node.GetAsync();
        await using Lan lan = await Lan.CreateAsync();
        LanMachine manager = await lan.AddAsync("manager");
        await manager.RunAsync(
            "nft 'add table inet f; add chain inet f c { type filter hook input priority 0; }; "
            + "add rule inet f c tcp dport 4242 reject with icmpx admin-prohibited'");

        await SaysAsync(
            "ERROR join: a firewall rejects connections to ", 1, [.. Usual, "--join-addr", $"{manager.Address}:4242"], lan.Outside.Wrapper);
    }

    [Fact]
    public async Task Reports_what_responds_where_a_manager_should()
    {
        SkepCluster c = await node.GetAsync();
        string nobody = $"127.0.0.1:{Ports.Free()}";
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        Task greeting = GreetAsync(other);

        await SaysAsync($"ERROR join: {nobody} refuses connections. Check that swarmd runs ", 1, [.. Usual, "--join-addr", nobody]);
        await SaysAsync(
            $"ERROR join: the server at {other.LocalEndpoint} is not swarmd.", 1,
            [.. Usual, "--join-addr", $"{other.LocalEndpoint}"]);
        await SaysAsync(
            $"ERROR join: {c.Address} is not in the token's cluster. ", 1,
            [.. Usual, "--join-addr", c.Address, "--join-token", "SWMTKN-1-" + new string('0', 49) + "x-" + new string('0', 25)]);
        await SaysAsync(
            $"ok    join: a manager responds at {c.Address}, and the token matches its cluster", 0,
            [.. Usual, "--join-addr", c.Address, "--join-token", await c.WorkerTokenAsync()]);
        await SaysAsync("ok    clock: in sync with the manager", 0, [.. Usual, "--join-addr", c.Address]);
        other.Stop();
        await greeting;
    }

    [Fact]
    public async Task Tells_on_a_network_of_its_own_what_is_leased_and_what_is_not_reached()
    {
        await using StormNetwork network = await StormNetwork.CreateAsync(2);
        string[] here = network.WrapperOf(0);
        string own = network.AddressOf(0);
        string[] flags = [.. At("0.0.0.0:4242"), "--hostname", "node-1.lan"];
        _ = (await Shell.RunAsync(
            here[0],
            [.. here[1..], "ip", "addr", "change", $"{own}/24", "dev", "eth0", "valid_lft", "3600", "preferred_lft", "3600"])).Ok;

        await SaysAsync(
            $"warn  address: {own} (eth0) is a DHCP lease and may change. Use a static address, or advertise a host name: "
            + "--advertise-remote-api node-1.lan:4242",
            0, flags, here);
        await SaysAsync("ERROR join: no route to 198.51.100.7:4242. ", 1, [.. flags, "--join-addr", "198.51.100.7:4242"], here);

        await network.CutAsync(0, 1);
        string cut = $"{network.AddressOf(1)}:4242";
        await SaysAsync($"ERROR join: {cut} does not respond. ", 1, [.. flags, "--join-addr", cut], here);
    }

    [Fact]
    public async Task Tells_a_user_what_only_root_may_write()
    {
        Programs.Need();
        await SaysAsync(
            "ERROR rights: user nobody cannot write to /root/swarmd. Run with sudo, or choose --state-dir ~/.local/share/swarmd",
            1,
            At($"127.0.0.1:{Ports.Free()}", "/root/swarmd"),
            ["setpriv", "--reuid", "nobody", "--regid", "nogroup", "--clear-groups"]);
    }

    [Fact]
    public async Task Is_available_as_JSON()
    {
        Programs.Need();
        await Wait.Until("the engine's check is in the JSON", async () =>
        {
            Said said = await RunAsync([], [.. Usual, "--format", "json"]);
            using var json = JsonDocument.Parse(said.Ok);
            return json.RootElement.EnumerateArray().Any(static result =>
                (result.GetProperty("name").GetString(), result.GetProperty("level").GetString()) == ("engine", "warning"));
        });
    }

    [Fact]
    public async Task Is_repeated_by_the_node_and_shown_by_the_cluster()
    {
        SkepCluster c = await node.GetAsync();
        await ShownAsync(c, "node-1");
        Assert.Contains("Health check failed: engine: no container engine is running at", c.Manager.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Is_told_again_to_a_new_leader()
    {
        await using SkepCluster c = await SkepCluster.StartManagersAsync(managers: 3, workers: 1);
        await ShownAsync(c, "node-4");
        await c.KillLeaderAsync();
        await ShownAsync(c, "node-4");
    }

    private static Task ShownAsync(SkepCluster c, string name) => Wait.Until(
        $"node inspect shows that {name} has no engine",
        async () => (await c.OkAsync("node", "inspect", name)).Contains(
            $"warn  engine: no container engine is running at {c.Directory}/no-engine.sock. ", StringComparison.Ordinal),
        c.LogsAsync);

    // A check that got no response in time says so and passes, which happens on a busy machine.
    private static async Task SaysAsync(string line, int exit, string[] flags, params string[] wrapper)
    {
        Said? said = null;
        await Wait.Until(
            $"preflight says \"{line}\"",
            async () => (said = await RunAsync(wrapper, flags)).Output.Split('\n').Any(l => l.StartsWith(line, StringComparison.Ordinal)),
            () => Task.FromResult($"{said}"));
        Assert.Equal((exit, ""), (said!.Exit, said.Errors));
    }

    private static Task<Said> RunAsync(string[] wrapper, string[] flags)
    {
        string[] command = [.. wrapper, Programs.Swarmd, "preflight", .. flags];
        return Shell.RunAsync(command[0], command[1..]);
    }

    private string[] At(string listen, string? directory = null) =>
    [
        "-d", directory ?? _directory, "--listen-control-api", _directory + ".sock", "--engine-addr", $"unix://{_directory}/no-engine.sock",
        "--listen-remote-api", listen,
    ];

    private static async Task GreetAsync(TcpListener other)
    {
        while (true)
        {
            try
            {
                using TcpClient client = await other.AcceptTcpClientAsync();
                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("220 mail.example.org ready\r\n"));
            }
            catch (IOException)
            {
                // It has heard enough.
            }
            catch (SocketException)
            {
                return;
            }
        }
    }
}
