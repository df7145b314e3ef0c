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
        "warn  address: 192.168.56.12 (eth1) is leased and may change. Make it fixed, or advertise a name: "
        + "--advertise-remote-api node-1.lan:4242",
        AddressCheck.Decide(Address("192.168.56.12", Device("eth1", "192.168.56.12", isLeased: true))));

    [Fact]
    public void Of_the_address_that_every_VirtualBox_machine_has()
    {
        AddressFacts facts = Address("10.0.2.15", Nat, Device("eth1", "192.168.33.11")) with { Translator = "VirtualBox" };

        Says(
            "ERROR address: 10.0.2.15 is the same on every VirtualBox machine. Others reach this one at 192.168.33.11 (eth1): "
            + "--listen-remote-api 192.168.33.11:4242",
            AddressCheck.Decide(facts));
        Says(
            "warn  address: 10.0.2.15 is the same on every VirtualBox machine. This one has no other, so it can only run alone. Give it a "
            + "second network that the machines share",
            AddressCheck.Decide(facts with { Devices = [Nat] }));
        Says("ok    address: others reach this machine at 10.0.2.15 (eth0)", AddressCheck.Decide(facts with { Translator = null }));
        Says("ok    address: this node is a worker, which nobody connects to", AddressCheck.Decide(facts with { Manages = false }));
    }

    [Fact]
    public void Of_the_address_that_the_joined_manager_has() => Says(
        "ERROR address: 10.0.2.15 is this machine's, and the address of the manager that is joined. Others reach this one at 192.168.33.11 "
        + "(eth1): --listen-remote-api 192.168.33.11:4242",
        AddressCheck.Decide(Address("10.0.2.15", Nat, Device("eth1", "192.168.33.11")) with { Manager = Nat.Address }));

    [Fact]
    public void Of_an_address_that_is_not_the_machines()
    {
        AddressFacts facts = Address("10.132.0.5", Device("docker0", "172.17.0.1", 16), Device("ens4", "10.140.0.3", 20));

        Says(
            "ERROR address: 10.132.0.5 is not this machine's. It has 10.140.0.3/20 (ens4): --listen-remote-api 10.140.0.3:4242",
            AddressCheck.Decide(facts with { Listen = new(IPAddress.Parse("10.132.0.5"), 4242) }));
        Says(
            "warn  address: 10.132.0.5 is not this machine's, so others need a translation to reach it. It has 10.140.0.3/20 (ens4): "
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
    [InlineData("node-1.lan", "ok    address: others are told to reach this machine at node-1.lan")]
    [InlineData("127.0.0.1", "ok    address: 127.0.0.1: only this machine reaches the node")]
    public void Of_addresses_that_are_meant_so(string told, string line) =>
        Says(line, AddressCheck.Decide(Address(told, Device("eth0", "10.0.0.1"))));

    [Theory]
    [InlineData(
        ManagerAnswerKind.Refused,
        "ERROR join: 10.140.0.2:4242 refuses connections. Is swarmd running there, and does it manage? swarmctl node ls on that machine "
        + "shows it")]
    [InlineData(
        ManagerAnswerKind.NoRoute,
        "ERROR join: there is no route to 10.140.0.2:4242. Is the address right, and is this machine in the manager's network? ip route "
        + "shows its own")]
    [InlineData(
        ManagerAnswerKind.NoAnswer,
        "ERROR join: 10.140.0.2:4242 does not answer. Is that machine up, and does its firewall let TCP port 4242 through?")]
    [InlineData(
        ManagerAnswerKind.AnotherProgram,
        "ERROR join: another program than swarmd answers at 10.140.0.2:4242. swarmctl node ls on that machine shows where its managers "
        + "listen")]
    [InlineData(
        ManagerAnswerKind.Silent,
        "warn  join: 10.140.0.2:4242 accepts connections and says nothing. Another program may listen there: swarmctl node ls on that "
        + "machine shows where its managers listen")]
    [InlineData(
        ManagerAnswerKind.UnknownName, "ERROR join: no machine is known as 10.140.0.2. Is the name right? An address does as well")]
    internal void Of_a_manager_that_is_not_reached(ManagerAnswerKind found, string line) =>
        Says(line, JoinChecks.Join("10.140.0.2:4242", new ManagerAnswer(found), null, isMember: false));

    [Fact]
    public void Of_a_manager_of_another_cluster_than_the_tokens()
    {
        var manager = new ManagerAnswer(ManagerAnswerKind.Manager, Root.Digest);

        Says(
            "ERROR join: 10.140.0.2:4242 is of another cluster than the token. swarmctl cluster inspect default on that machine shows its "
            + "tokens",
            JoinChecks.Join("10.140.0.2:4242", manager, JoinToken.Generate(RootCa.Create(TimeProvider.System)), isMember: false));
        Says(
            "ok    join: a manager answers at 10.140.0.2:4242, of the token's cluster",
            JoinChecks.Join("10.140.0.2:4242", manager, JoinToken.Generate(Root), isMember: false));
        Says(
            "ok    join: not needed: this machine is in a cluster already",
            JoinChecks.Join("10.140.0.2:4242", manager, JoinToken.Generate(Root), isMember: true));
    }

    [Theory]
    [InlineData(
        -5,
        "warn  clock: this machine's clock is 5 minutes behind the manager's, so that certificates count as not yet valid. To set it: "
        + "sudo timedatectl set-ntp true")]
    [InlineData(
        3 * 24 * 60,
        "warn  clock: this machine's clock is 3 days ahead of the manager's, so that certificates count as expired. To set it: "
        + "sudo timedatectl set-ntp true")]
    [InlineData(0, "ok    clock: as the manager's")]
    [InlineData(null, "ok    clock: cannot tell: no manager has said its time")]
    public void Of_a_clock(int? minutesAhead, string line) => Says(line, JoinChecks.Clock(new ManagerAnswer(
        ManagerAnswerKind.Manager, ClockDifference: minutesAhead is { } minutes ? TimeSpan.FromMinutes(minutes) : null)));

    [Fact]
    public void Of_a_machine_that_is_in_a_cluster_already()
    {
        var state = new StateFacts("/var/lib/swarmd", "ann", IsReadable: true, new NodeSubject("n1", NodeRole.Manager, "ncqk…"));

        Says("ok    cluster: this machine is in cluster ncqk… already (manager); nothing to do", ClusterCheck.Decide(state, false));
        Says(
            "warn  cluster: this machine is in cluster ncqk… already, and --join-token is of another. To join that one, give an empty "
            + "--state-dir",
            ClusterCheck.Decide(state, joinsAnother: true));
        Says(
            "ok    cluster: cannot tell: user ann may not read /var/lib/swarmd",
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
            "ERROR port: 4242 is taken by swarmd (pid 812). Stop it, or choose another port: --listen-remote-api 0.0.0.0:4252",
            PortCheck.Decide([Wanted(holder)], NodePart.Manager));
        Says(
            "ERROR port: 4242 is taken by swarmd (pid 812), 2181 is taken by java (pid 900). Stop it, or choose another port: "
            + "--listen-remote-api 0.0.0.0:4252 --coordination 127.0.0.1:2191",
            PortCheck.Decide([Wanted(holder), coordination], NodePart.Manager));
        Says(
            "warn  port: 4242 is taken by swarmd (pid 812). A worker does not need it; for a manager choose another port: "
            + "--listen-remote-api 0.0.0.0:4252",
            PortCheck.Decide([Wanted(holder)], NodePart.Either));
        Says(
            "ERROR port: 4242 is taken by a program of user root. Stop it, or choose another port: --listen-remote-api 0.0.0.0:4252",
            PortCheck.Decide([Wanted(holder with { Program = null, Pid = null })], NodePart.Manager));
        Says(
            "ok    port: this node's own swarmd (pid 812) serves 4242",
            PortCheck.Decide([Wanted(holder with { IsThisNode = true })], NodePart.Manager));
        Says("ok    port: nobody listens on 4242 yet", PortCheck.Decide([Wanted(null)], NodePart.Manager));
        Says("ok    port: none is needed: this node is a worker", PortCheck.Decide([Wanted(holder)], NodePart.Worker));
    }

    [Fact]
    public void Of_folders_that_the_user_may_not_write()
    {
        Says(
            "ERROR rights: /var/lib/swarmd cannot be written by user ann. Run with sudo, or choose --state-dir ~/.local/share/swarmd",
            PermissionsCheck.Decide(("/var/lib/swarmd", false), ("/run/user/1/s.sock", true), "ann", NodePart.Manager));
        Says(
            "ERROR rights: /var/lib/swarmd and /var/run/swarmd.sock cannot be written by user ann. Run with sudo, or choose --state-dir "
            + "~/.local/share/swarmd --listen-control-api ~/.local/share/swarmd/swarm.sock",
            PermissionsCheck.Decide(("/var/lib/swarmd", false), ("/var/run/swarmd.sock", false), "ann", NodePart.Either));
        Assert.Equal(
            CheckLevel.Warning,
            PermissionsCheck.Decide(("/home/ann", true), ("/var/run/swarmd.sock", false), "ann", NodePart.Either).Level);
    }

    [Theory]
    [InlineData(EngineAnswer.Nothing, true, "nothing answers at", "To start it: sudo systemctl start docker")]
    [InlineData(EngineAnswer.Nothing, false, "nothing answers at", "To have both, install Docker Engine or Podman")]
    internal void Of_an_engine_that_does_not_answer(EngineAnswer answer, bool isInstalled, string what, string mend) => Says(
        $"warn  engine: {what} /var/run/docker.sock. Containers will not run here, processes will. {mend}",
        EngineCheck.Decide("/var/run/docker.sock", answer, isInstalled, "ann"));

    [Fact]
    public void Of_an_engine_that_the_user_may_not_ask() => Says(
        "warn  engine: user ann may not open /var/run/docker.sock. Containers will not run here, processes will. To allow it: sudo usermod "
        + "-aG docker ann, and log in again",
        EngineCheck.Decide("/var/run/docker.sock", EngineAnswer.NotAllowed, isInstalled: true, "ann"));

    [Fact]
    public void Of_a_machine_without_room()
    {
        Says(
            "ok    resources: 1.5 of 2 processors and 21 GiB of 24 GiB of memory are free",
            CapacityChecks.Resources(2, 0.5, 21L << 30, 24L << 30));
        Says(
            "warn  resources: 100 MiB of 1.0 GiB of memory are free, and swarmd itself takes some 100 MiB. Tasks will not fit: end other "
            + "programs, or add memory",
            CapacityChecks.Resources(2, 0.5, 100L << 20, 1L << 30));
        Says(
            "warn  resources: no processor is free: 9 programs want 2. Tasks will be slow; top shows who is busy",
            CapacityChecks.Resources(2, 9.1, 21L << 30, 24L << 30));
    }

    [Fact]
    public void Of_a_disk()
    {
        Says("ok    space: 71 GiB are free under /data", CapacityChecks.Space("/data", 71L << 30));
        Says(
            "warn  space: 1.0 GiB are free under /data, and a node stops when its disk is full. Free 2.0 GiB, or choose another disk: "
            + "--state-dir FOLDER",
            CapacityChecks.Space("/data", 1L << 30));
        Assert.Equal(CheckLevel.Error, CapacityChecks.Space("/data", 1L << 20).Level);
        Says(
            "warn  disk: a write to /data is on the disk after 85 ms, and managers wait for each. Choose a disk that takes less than "
            + "50 ms: --state-dir FOLDER",
            CapacityChecks.Disk("/data", TimeSpan.FromMilliseconds(85), ""));
        Says("ok    disk: cannot tell: /data is not there yet", CapacityChecks.Disk("/data", null, "/data is not there yet"));
    }

    [Fact]
    public void Of_cgroups()
    {
        Says("ok    cgroup: version 2, with cpu, memory, pids", SystemChecks.Cgroup(2, ["cpuset", "cpu", "io", "memory", "pids"]));
        Says(
            "warn  cgroup: cgroups cannot limit memory here, and tasks that ask for it are refused. Add to the kernel's command line: "
            + "cgroup_enable=memory",
            SystemChecks.Cgroup(2, ["cpu", "pids"]));
        Assert.Equal(CheckLevel.Warning, SystemChecks.Cgroup(0, []).Level);
    }

    [Fact]
    public void Of_a_name_server_that_knows_every_name()
    {
        Says(
            "warn  dns: the name nobody resolves to 192.0.2.7, though no machine has it. A mistyped name would lead to a stranger: give "
            + "addresses, or choose another name server in /etc/resolv.conf",
            SystemChecks.Names("nobody", [IPAddress.Parse("192.0.2.7")]));
        Says("ok    dns: not needed: the flags name machines by address", SystemChecks.Names(null, []));
    }

    private static void Says(string line, CheckResult result) => Assert.Equal(line, result.ToLine());

    private static DeviceAddress Device(string name, string address, int prefixLength = 24, bool isLeased = false) =>
        new(name, IPAddress.Parse(address), prefixLength, isLeased);

    private static AddressFacts Address(string told, params DeviceAddress[] devices) =>
        new() { Listen = Everywhere, ToldHost = told, Devices = devices, Hostname = "node-1.lan" };
}
