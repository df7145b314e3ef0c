using System.Net;

namespace Skep.TestEngine;

/// <summary>
/// A machine of a <see cref="Lan"/>. It has its own network, with the link <c>eth0</c>, and its own /run and /etc/resolv.conf. As with
/// systemd-resolved, the resolver is 127.0.0.53; nothing listens there unless a test does. Other files are the real machine's.
/// </summary>
public sealed class LanMachine
{
    private const int SigCont = 18, SigStop = 19;

    private readonly int _number;
    private readonly Namespaces _own;
    private readonly Namespaces _switch;
    private LanMachine? _gateway;
    private DockerEngine? _engine;

    internal LanMachine(string name, int number, string directory, Namespaces lanSwitch)
    {
        (Name, _number, _switch) = (name, number, lanSwitch);
        _own = new Namespaces(Path.Combine(directory, name));
    }

    public string Name { get; }

    public IPAddress Address => IPAddress.Parse($"192.0.2.{_number}");

    public IPAddress Address6 => IPAddress.Parse($"2001:db8::{_number}");

    /// <summary>Starts a command on the machine. It stays valid across reboots.</summary>
    public string[] Wrapper => _own.Wrapper;

    /// <summary>Creates sockets on the machine.</summary>
    public NetworkStack Network => new(_own.NetworkPath);

    public DockerEngine Engine => _engine ?? throw new InvalidOperationException($"{Name} has no engine");

    private string SwitchPort => $"port{_number}";

    /// <summary>Starts the machine's engine, with its firewall on. It is removed with the LAN.</summary>
    /// <param name="build">
    /// By default the program in SKEP_ENGINE, or else a current Docker, with the containerd image store on every second machine.
    /// </param>
    public async Task<DockerEngine> StartEngineAsync(EngineBuild? build = null)
    {
        build ??= Environment.GetEnvironmentVariable("SKEP_ENGINE") is { Length: > 0 } program ? EngineBuild.Of(program) : null;
        build ??= _number % 2 == 0 ? EngineBuild.CurrentWithContainerdStore : EngineBuild.Current;
        _engine = await DockerEngine.StartWithFirewallAsync(build, this);
        return _engine;
    }

    /// <summary>Runs a shell script on the machine, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">One of its commands failed.</exception>
    public Task<string> RunAsync(string script) => _own.RunAsync(script);

    /// <summary>The links, addresses, routes, routing rules and firewall rules, without counters and other values that vary.</summary>
    public Task<string> KernelStateAsync() => RunAsync("""
        ip -brief link | awk '{ sub(/@.*/, "", $1); print $1 }' | sort
        ip -oneline address show scope global | awk '{ print $2, $4 }' | sort
        for family in -4 -6; do
            ip $family rule
            ip $family route show table all | sed -E '/fe80::|ff00::/d; s/ linkdown//' | sort
        done
        nft --stateless list ruleset 2>/dev/null
        """);

    /// <summary>Partitions the machine from all others. Its link stays up.</summary>
    public Task DisconnectAsync() => _switch.RunAsync($"ip link set {SwitchPort} nomaster");

    public Task ReconnectAsync() => _switch.RunAsync($"ip link set {SwitchPort} master switch");

    /// <summary>Makes the switch drop larger packets to and from the machine, without telling the sender.</summary>
    public Task SetSwitchMtuAsync(int mtu) => _switch.RunAsync($"ip link set {SwitchPort} mtu {mtu}");

    /// <summary>Suspends all processes and containers. The kernel still accepts connections and forwards packets.</summary>
    public void Freeze() => _own.SignalAll(SigStop);

    public void Thaw() => _own.SignalAll(SigCont);

    /// <summary>Kills all processes and containers. The kernel's network state and /run are lost.</summary>
    public async Task PowerOffAsync()
    {
        await _switch.RunAsync($"ip link del {SwitchPort}");
        if (_engine is not null)
        {
            await _engine.KillAsync();
        }

        await _own.DestroyAsync();
        _engine?.RemoveRuntimeState();
    }

    /// <summary>Boots after <see cref="PowerOffAsync"/>, and starts the engine if there is one.</summary>
    public async Task PowerOnAsync()
    {
        await BootAsync(_gateway);
        if (_engine is not null)
        {
            await _engine.StartAgainAsync();
        }
    }

    internal async Task BootAsync(LanMachine? gateway)
    {
        _gateway = gateway;
        await _own.CreateAsync();
        await _switch.RunAsync($"""
            ip link add {SwitchPort} type veth peer name eth0 address 02:00:00:00:00:{_number:x2} netns {_own.ProcessId}
            ip link set {SwitchPort} master switch up
            """);

        // A new namespace inherits the real machine's IPv4 settings. The engine sets the FORWARD policy only if forwarding was off.
        await RunAsync($"""
            cd {_own.Directory}
            mkdir -p sys
            mount -t sysfs sysfs sys
            mount --bind sys/class/net /sys/class/net
            mount --bind sys/devices/virtual/net /sys/devices/virtual/net
            resolver=$(readlink -m /etc/resolv.conf)
            mount -t tmpfs -o mode=755 tmpfs /run
            mkdir -p /run/lock /run/systemd/resolve "$(dirname "$resolver")"
            echo 'nameserver {gateway?.Address ?? Address}' >/run/systemd/resolve/resolv.conf
            echo 'nameserver 127.0.0.53' >resolv.conf
            test -e "$resolver" || touch "$resolver"
            mount --bind resolv.conf "$resolver"
            echo 0 >/proc/sys/net/ipv4/ip_forward
            echo 2 >/proc/sys/net/ipv4/conf/default/rp_filter
            ip link set lo up
            ip address add {Address}/24 dev eth0
            ip address add {Address6}/64 dev eth0 nodad
            echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad
            ip link set eth0 up
            {(gateway is null ? "" : $"ip route add default via {gateway.Address}; ip route add default via {gateway.Address6}")}
            """);
    }

    internal async Task RemoveAsync()
    {
        try
        {
            if (_engine is not null)
            {
                await _engine.DisposeAsync();
            }
        }
        finally
        {
            await _own.DestroyAsync();
        }
    }
}
