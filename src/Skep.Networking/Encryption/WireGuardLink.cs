using System.Globalization;
using System.Net;
using Skep.Linux;
using Skep.Networking.Kernel;
using Skep.Networking.Model;

namespace Skep.Networking.Encryption;

/// <summary>
/// Creates and removes the WireGuard link: the kernel's, or that of wireguard-go. All methods throw <see cref="IOException"/>.
/// </summary>
internal static class WireGuardLink
{
    private const string Name = Reserved.WireGuardLink;
    private const int KillSignal = 9;

    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2), ExitPollPeriod = TimeSpan.FromMilliseconds(20);

    // Debian 12 has both names, and Debian 11 only the second.
    private static string? UserspaceProgram => Command.Find("wireguard-go") ?? Command.Find("wireguard");

    public static bool HasUserspaceProgram => UserspaceProgram is not null && File.Exists("/dev/net/tun");

    /// <summary>Whether the kernel has WireGuard, or can load it.</summary>
    public static async Task<bool> IsInKernelAsync()
    {
        try
        {
            await (Directory.Exists("/sys/module/wireguard") ? Task.CompletedTask : Command.RunAsync(
                "modprobe", ["-n", "-q", "wireguard"]));
            return true;
        }
        catch (IOException)
        {
            // There is no such module, or no modprobe.
            return false;
        }
    }

    /// <summary>Makes the link exist, be up, and have only that address.</summary>
    /// <returns>The kind of link that was created, such as <c>tun</c> for wireguard-go; null if it existed.</returns>
    public static async Task<string?> EnsureAsync(IPAddress address, int prefixLength, int mtu)
    {
        Link? link = Links.List().GetValueOrDefault(Name);
        if (link is not null && Links.ListAddresses().Any(a => a.Link == link.Index && !a.Address.IsIPv6() && !a.Address.Equals(address)))
        {
            await RemoveAsync();
            link = null;
        }
        bool isNew = link is null;
        link ??= await CreateAsync();
        if (!link.IsUp || link.Mtu != mtu)
        {
            Links.SetUp(link, mtu);
        }
        Links.AddAddress(link, address, prefixLength);
        return isNew ? link.Kind : null;
    }

    public static async Task RemoveAsync()
    {
        await StopUserspaceAsync();
        if (Links.List().TryGetValue(Name, out Link? link))
        {
            Links.Delete(link);
        }
    }

    /// <summary>Kills wireguard-go, which may be frozen, and waits for its exit. Its successor could not take its socket before.</summary>
    public static async Task StopUserspaceAsync()
    {
        for (TimeSpan waited = TimeSpan.Zero; FindUserspace() is [var pid, ..]; waited += ExitPollPeriod)
        {
            if (waited >= ExitTimeout)
            {
                throw new IOException($"wireguard-go (pid {pid}) does not exit");
            }
            _ = Libc.Kill(pid, KillSignal);
            await Task.Delay(ExitPollPeriod);
        }
    }

    private static async Task<Link> CreateAsync()
    {
        try
        {
            Links.CreateWireGuard(Name);
        }
        catch (IOException e) when (e.HResult == Libc.EOPNOTSUPP && UserspaceProgram is { } program)
        {
            // It becomes a daemon, in a session of its own, so that it outlives swarmd. Busy tasks would starve it at their priority.
            await StopUserspaceAsync();
            await Command.RunAsync("setsid", ["nice", "-n", "-10", "env", "-i", program, Name]);
        }
        return Links.List().GetValueOrDefault(Name) ?? throw new IOException("it was deleted again");
    }

    // Other network namespaces of the machine may have a link with the same name.
    private static List<int> FindUserspace()
    {
        string? own = new FileInfo("/proc/self/ns/net").LinkTarget;
        List<int> found = [];
        foreach (string directory in Directory.EnumerateDirectories("/proc"))
        {
            try
            {
                if (int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out int pid)
                    && File.ReadAllText($"{directory}/comm").StartsWith("wireguard", StringComparison.Ordinal)
                    && File.ReadAllText($"{directory}/cmdline").EndsWith($"\0{Name}\0", StringComparison.Ordinal)
                    && new FileInfo($"{directory}/ns/net").LinkTarget == own)
                {
                    found.Add(pid);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The process has ended, or belongs to another user namespace.
            }
        }
        return found;
    }
}
