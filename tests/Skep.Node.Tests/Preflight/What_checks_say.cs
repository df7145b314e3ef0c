using System.Net;
using Docker.Swarmkit.V1;
using Skep.Identity.Certificates;
using Skep.Identity.Tokens;
using Skep.Node.Preflight;

namespace Skep.Node.Tests.Preflight;

/// <summary>The obstacles that people meet on new machines, and what they read.</summary>
public sealed class What_checks_say
{
    private static readonly IPEndPoint Everywhere = new(IPAddress.Any, 4242);
    private static readonly RootCa Root = RootCa.Create(TimeProvider.System);
    private static readonly DeviceAddress Nat = Device("eth0", "10.0.2.15");

    [Fact]
    public void Of_an_address_that_is_leased() => Says(
        "warn  address: 192.168.56.12 (eth1) is a DHCP lease and may change. Use a static address, or advertise a host name: "
        + "--advertise-remote-api node-1.lan:4242",
        AddressCheck.Decide(Address("192.168.56.12", Device("eth1", "192.168.56.12", isLeased: true))));

    [Fact]
    public void Of_the_address_that_every_VirtualBox_machine_has()
    {
        AddressFacts facts = Address("10.0.2.15", Nat, Device("eth1", "192.168.33.11")) with { NatProvider = "VirtualBox" };

        Says(
            "ERROR address: 10.0.2.15 is the same on every VirtualBox machine. Other nodes can reach this machine at 192.168.33.11 (eth1): "
            + "--listen-remote-api 192.168.33.11:4242",
            AddressCheck.Decide(facts));
        Says(
            "warn  address: 10.0.2.15 is the same on every VirtualBox machine. This machine has no other address, so it can only run "
            + "alone. Add a network that all machines share",
            AddressCheck.Decide(facts with { Devices = [Nat] }));
        Says("ok    address: other nodes reach this machine at 10.0.2.15 (eth0)", AddressCheck.Decide(facts with { NatProvider = null }));
        Says("ok    address: this node is a worker and needs no advertised address", AddressCheck.Decide(facts with { Manages = false }));
    }

    [Fact]
    public void Of_the_address_that_the_joined_manager_has() => Says(
        "ERROR address: 10.0.2.15 is the address of both this machine and the manager to join. Other nodes can reach this machine "
        + "at 192.168.33.11 (eth1): --listen-remote-api 192.168.33.11:4242",
        AddressCheck.Decide(Address("10.0.2.15", Nat, Device("eth1", "192.168.33.11")) with { Manager = Nat.Address }));

    [Fact]
    public void Of_an_address_that_is_not_the_machines()
    {
        AddressFacts facts = Address("10.132.0.5", Device("docker0", "172.17.0.1", 16), Device("ens4", "10.140.0.3", 20));

        Says(
            "ERROR address: 10.132.0.5 is not a local address. It has 10.140.0.3/20 (ens4): --listen-remote-api 10.140.0.3:4242",
            AddressCheck.Decide(facts with { Listen = new(IPAddress.Parse("10.132.0.5"), 4242) }));
        Says(
            "warn  address: 10.132.0.5 is not a local address, so other nodes need NAT to reach it. It has 10.140.0.3/20 (ens4): "
            + "--advertise-remote-api 10.140.0.3:4242",
            AddressCheck.Decide(facts));
    }

    [Fact]
    public void Of_the_address_in_the_managers_network_first()
    {
        AddressFacts facts = Address("10.9.9.9", Device("eth0", "192.168.1.7"), Device("eth1", "10.140.0.3", 20));

        Assert.Contains(
            "It has 10.140.0.3/20 (eth1)",
            AddressCheck.Decide(facts with { Manager = IPAddress.Parse("10.140.15.2") }).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("node-1.lan", "ok    address: this machine is advertised as node-1.lan")]
    [InlineData("127.0.0.1", "ok    address: 127.0.0.1: the node is reachable only from this machine")]
    public void Of_addresses_that_are_meant_so(string advertised, string line) =>
        Says(line, AddressCheck.Decide(Address(advertised, Device("eth0", "10.0.0.1"))));

    [Theory]
    [InlineData(
        ManagerResponseKind.Refused,
        "ERROR join: 10.140.0.2:4242 refuses connections. Check that swarmd runs there as a manager: run swarmctl node ls on that "
        + "machine. If it does, a firewall rejects TCP port 4242")]
    [InlineData(
        ManagerResponseKind.NoRoute,
        "ERROR join: no route to 10.140.0.2:4242. Check the address, and that this machine is on the manager's network (see ip route)")]
    [InlineData(
        ManagerResponseKind.NoResponse,
        "ERROR join: 10.140.0.2:4242 does not respond. Check that the machine is up and that its firewall allows TCP port 4242")]
    [InlineData(
        ManagerResponseKind.AnotherProgram,
        "ERROR join: the server at 10.140.0.2:4242 is not swarmd. swarmctl node ls on that machine shows where its managers "
        + "listen")]
    [InlineData(
        ManagerResponseKind.Silent,
        "warn  join: 10.140.0.2:4242 accepts connections but does not respond. It may not be swarmd: swarmctl node ls on that "
        + "machine shows where its managers listen")]
    [InlineData(
        ManagerResponseKind.UnknownName, "ERROR join: cannot resolve 10.140.0.2. Check the name, or use an IP address")]
    internal void Of_a_manager_that_is_not_reached(ManagerResponseKind found, string line) =>
        Says(line, JoinChecks.Join("10.140.0.2:4242", new ManagerResponse(found), null, isMember: false));

    [Fact]
    public void Of_a_manager_of_another_cluster_than_the_tokens()
    {
        var manager = new ManagerResponse(ManagerResponseKind.Manager, Root.Digest);

        Says(
            "ERROR join: 10.140.0.2:4242 is not in the token's cluster. swarmctl cluster inspect default on that machine shows its "
            + "tokens",
            JoinChecks.Join("10.140.0.2:4242", manager, JoinToken.Generate(RootCa.Create(TimeProvider.System)), isMember: false));
        Says(
            "ok    join: a manager responds at 10.140.0.2:4242, and the token matches its cluster",
            JoinChecks.Join("10.140.0.2:4242", manager, JoinToken.Generate(Root), isMember: false));
        Says(
            "ok    join: not needed: already in a cluster",
            JoinChecks.Join("10.140.0.2:4242", manager, JoinToken.Generate(Root), isMember: true));
    }

    [Theory]
    [InlineData(
        -5,
        "warn  clock: this machine's clock is 5 minutes behind the manager's, so certificates appear not yet valid. To fix it: "
        + "sudo timedatectl set-ntp true")]
    [InlineData(
        3 * 24 * 60,
        "warn  clock: this machine's clock is 3 days ahead of the manager's, so certificates appear expired. To fix it: "
        + "sudo timedatectl set-ntp true")]
    [InlineData(0, "ok    clock: in sync with the manager")]
    [InlineData(null, "ok    clock: unknown: no manager reported its time")]
    public void Of_a_clock(int? minutesAhead, string line) => Says(line, JoinChecks.Clock(new ManagerResponse(
        ManagerResponseKind.Manager, ClockDifference: minutesAhead is { } minutes ? TimeSpan.FromMinutes(minutes) : null)));

    [Fact]
    public void Of_a_machine_that_is_in_a_cluster_already()
    {
        var state = new StateFacts("/var/lib/swarmd", "ann", IsReadable: true, new NodeSubject("n1", NodeRole.Manager, "ncqk…"));

        Says("ok    cluster: this machine is already in cluster ncqk… (manager); nothing to do", ClusterCheck.Decide(state, false));
        Says(
            "warn  cluster: this machine is already in cluster ncqk…, but --join-token is for another cluster. To join it, use an empty "
            + "--state-dir",
            ClusterCheck.Decide(state, joinsAnother: true));
        Says(
            "ok    cluster: unknown: user ann cannot read /var/lib/swarmd",
            ClusterCheck.Decide(state with { IsReadable = false, Member = null }, false));
    }

    [Fact]
    public void Of_a_port_that_is_taken()
    {
        var holder = new PortHolder("swarmd", 812, "root", IsThisNode: false);
        WantedPort Wanted(PortHolder? holder) => new("--listen-remote-api", Everywhere, ByManagersOnly: true, holder);
        var coordination = new WantedPort(
            "--coordination", new(IPAddress.Loopback, 2181), ByManagersOnly: true, new("java", 900, "zoo", IsThisNode: false));

        Says(
            "ERROR port: 4242 is in use by swarmd (pid 812). Stop it, or choose another port: --listen-remote-api 0.0.0.0:4252",
            PortCheck.Decide([Wanted(holder)], NodePart.Manager));
        Says(
            "ERROR port: 4242 is in use by swarmd (pid 812), 2181 is in use by java (pid 900). Stop it, or choose another port: "
            + "--listen-remote-api 0.0.0.0:4252 --coordination 127.0.0.1:2191",
            PortCheck.Decide([Wanted(holder), coordination], NodePart.Manager));
        Says(
            "warn  port: 4242 is in use by swarmd (pid 812). A worker does not need it; for a manager choose another port: "
            + "--listen-remote-api 0.0.0.0:4252",
            PortCheck.Decide([Wanted(holder)], NodePart.Either));
        Says(
            "ERROR port: 4242 is in use by a process of user root. Stop it, or choose another port: --listen-remote-api 0.0.0.0:4252",
            PortCheck.Decide([Wanted(holder with { Program = null, Pid = null })], NodePart.Manager));
        Says(
            "ok    port: this node's own swarmd (pid 812) serves 4242",
            PortCheck.Decide([Wanted(holder with { IsThisNode = true })], NodePart.Manager));
        Says("ok    port: available: 4242", PortCheck.Decide([Wanted(null)], NodePart.Manager));
        Says("ok    port: not needed: this node is a worker", PortCheck.Decide([Wanted(holder)], NodePart.Worker));
    }

    [Fact]
    public void Of_directories_that_the_user_may_not_write()
    {
        Says(
            "ERROR rights: user ann cannot write to /var/lib/swarmd. Run with sudo, or choose --state-dir ~/.local/share/swarmd",
            PermissionsCheck.Decide(("/var/lib/swarmd", false), ("/run/user/1/s.sock", true), "ann", NodePart.Manager));
        Says(
            "ERROR rights: user ann cannot write to /var/lib/swarmd and /var/run/swarmd.sock. Run with sudo, or choose --state-dir "
            + "~/.local/share/swarmd --listen-control-api ~/.local/share/swarmd/swarm.sock",
            PermissionsCheck.Decide(("/var/lib/swarmd", false), ("/var/run/swarmd.sock", false), "ann", NodePart.Either));
        Assert.Equal(
            CheckLevel.Warning,
            PermissionsCheck.Decide(("/home/ann", true), ("/var/run/swarmd.sock", false), "ann", NodePart.Either).Level);
    }

    [Theory]
    [InlineData(EngineResponse.Nothing, true, "no container engine is running at", "To start it: sudo systemctl start docker")]
    [InlineData(EngineResponse.Nothing, false, "no container engine is running at", "To run containers, install Docker Engine or Podman")]
    internal void Of_an_engine_that_does_not_answer(EngineResponse response, bool isInstalled, string what, string fix) => Says(
        $"warn  engine: {what} /var/run/docker.sock. This node can run processes, but not containers. {fix}",
        EngineCheck.Decide("/var/run/docker.sock", response, isInstalled, "ann"));

    [Fact]
    public void Of_an_engine_that_the_user_may_not_ask() => Says(
        "warn  engine: user ann cannot access /var/run/docker.sock. This node can run processes, but not containers. To allow it: "
        + "sudo usermod -aG docker ann, and log in again",
        EngineCheck.Decide("/var/run/docker.sock", EngineResponse.NotAllowed, isInstalled: true, "ann"));

    [Fact]
    public void Of_a_machine_without_room()
    {
        Says(
            "ok    resources: 1.5 of 2 CPUs and 21 GiB of 24 GiB of memory are free",
            CapacityChecks.Resources(2, 0.5, 21L << 30, 24L << 30));
        Says(
            "warn  resources: 100 MiB of 1.0 GiB of memory are free, and swarmd itself uses about 100 MiB. Tasks will not fit: stop other "
            + "processes, or add memory",
            CapacityChecks.Resources(2, 0.5, 100L << 20, 1L << 30));
        Says(
            "warn  resources: all CPUs are busy: the load is 9 on 2. Tasks will be slow; top shows what uses them",
            CapacityChecks.Resources(2, 9.1, 21L << 30, 24L << 30));
    }

    [Fact]
    public void Of_a_disk()
    {
        Says("ok    space: 71 GiB are free under /data", CapacityChecks.Space("/data", 71L << 30));
        Says(
            "warn  space: 1.0 GiB are free under /data, and a full disk blocks new tasks. Free 2.0 GiB, or choose another disk: "
            + "--state-dir DIRECTORY",
            CapacityChecks.Space("/data", 1L << 30));
        Assert.Equal(CheckLevel.Error, CapacityChecks.Space("/data", 1L << 20).Level);
        Says(
            "warn  disk: a synced write to /data takes 85 ms, and managers sync every commit. Choose a disk that takes less than "
            + "50 ms: --state-dir DIRECTORY",
            CapacityChecks.Disk("/data", TimeSpan.FromMilliseconds(85), ""));
        Says("ok    disk: unknown: /data does not exist yet", CapacityChecks.Disk("/data", null, "/data does not exist yet"));
    }

    [Fact]
    public void Of_cgroups()
    {
        Says("ok    cgroup: version 2, with cpu, memory, pids", SystemChecks.Cgroup(2, ["cpuset", "cpu", "io", "memory", "pids"]));
        Says(
            "warn  cgroup: cgroups cannot limit memory here, so tasks with such limits are rejected. Add to the kernel's command line: "
            + "cgroup_enable=memory",
            SystemChecks.Cgroup(2, ["cpu", "pids"]));
        Assert.Equal(CheckLevel.Warning, SystemChecks.Cgroup(0, []).Level);
    }

    [Fact]
    public void Of_a_name_server_that_knows_every_name()
    {
        Says(
            "warn  dns: the nonexistent name nobody resolves to 192.0.2.7, so a mistyped name would reach an unknown host. Use IP "
            + "addresses, or choose another name server in /etc/resolv.conf",
            SystemChecks.Names("nobody", [IPAddress.Parse("192.0.2.7")]));
        Says("ok    dns: not needed: the flags use IP addresses", SystemChecks.Names(null, []));
    }

    private static void Says(string line, CheckResult result) => Assert.Equal(line, result.ToLine());

    private static DeviceAddress Device(string name, string address, int prefixLength = 24, bool isLeased = false) =>
        new(name, IPAddress.Parse(address), prefixLength, isLeased);

    private static AddressFacts Address(string advertised, params DeviceAddress[] devices) =>
        new() { Listen = Everywhere, AdvertisedHost = advertised, Devices = devices, Hostname = "node-1.lan" };
}
