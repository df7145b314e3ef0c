namespace Skep.TestEngine;

/// <summary>
/// Machines on one switch, with IPv4 and IPv6. The switch is a bridge in a namespace of its own, and nothing links it to the real
/// machine's network. Disposal ends every process on it.
/// </summary>
public sealed class Lan : IAsyncDisposable
{
    private const int OutsideNumber = 100;

    private readonly List<LanMachine> _machines = [];
    private readonly Namespaces _switch;

    private Lan()
    {
        Directory = System.IO.Directory.CreateTempSubdirectory("skep-lan-").FullName;
        _switch = new Namespaces(Path.Combine(Directory, "switch"));
        Outside = new LanMachine("outside", OutsideNumber, Directory, _switch);
    }

    /// <summary>Why there can be no LAN here; null if there can.</summary>
    public static string? WhyNot => DockerEngine.WhyNot ?? (File.Exists("/usr/sbin/nft") ? null : "there is no nft (Debian: nftables)");

    /// <summary>Its directory, which is removed with it.</summary>
    public string Directory { get; }

    /// <summary>A machine for clients. It is the default gateway of the others, and forwards nothing.</summary>
    public LanMachine Outside { get; }

    /// <summary>Creates sockets on the switch.</summary>
    public NetworkStack Switch => new(_switch.NetworkPath);

    internal Namespaces SwitchNamespaces => _switch;

    public static async Task<Lan> CreateAsync()
    {
        var lan = new Lan();
        try
        {
            await lan._switch.CreateAsync();
            await lan._switch.RunAsync("ip link add switch type bridge mcast_snooping 0; ip link set switch up");
            await lan.Outside.BootAsync(gateway: null);
            return lan;
        }
        catch
        {
            await lan.DisposeAsync();
            throw;
        }
    }

    /// <summary>Adds a machine. The first one has the addresses 192.0.2.1 and 2001:db8::1.</summary>
    public async Task<LanMachine> AddAsync(string name)
    {
        LanMachine machine;
        lock (_machines)
        {
            _machines.Add(machine = new LanMachine(name, _machines.Count + 1, Directory, _switch));
        }

        await machine.BootAsync(Outside);
        return machine;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Task.WhenAll(_machines.Append(Outside).Select(static machine => machine.RemoveAsync()));
        }
        finally
        {
            await _switch.DestroyAsync();
            await Tool.RunAsync("rm", "-rf", Directory);
        }
    }
}
