namespace Skep.Networking.Encryption;

/// <summary>What a machine offers of WireGuard.</summary>
/// <param name="WhyMissing">What it lacks, and the fix; null if it can encrypt.</param>
public sealed record WireGuardSupport(string? WhyMissing, bool IsUserspace = false)
{
    /// <summary>Looks at the machine, and changes nothing.</summary>
    public static async Task<WireGuardSupport> ProbeAsync()
    {
        if (!WireGuardTool.IsInstalled)
        {
            return new("wg is not installed; install the package wireguard-tools");
        }
        try
        {
            await Kernel.Command.RunAsync("wg", ["--version"]);
        }
        catch (IOException e)
        {
            return new($"wg does not work ({e.Message}); reinstall the package wireguard-tools");
        }
        if (await WireGuardLink.IsInKernelAsync())
        {
            return new(WhyMissing: null);
        }
        return WireGuardLink.HasUserspaceProgram
            ? new(WhyMissing: null, IsUserspace: true)
            : new("the kernel lacks WireGuard; install its module wireguard, or the package wireguard-go and the module tun");
    }
}
