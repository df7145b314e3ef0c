namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>Makes the command line of EAL.</summary>
internal static class EalArguments
{
    /// <summary>Distinguishes EAL's files of this process from those of others.</summary>
    public static string FilePrefix => $"skep{Environment.ProcessId}";

    /// <summary>Makes the arguments.</summary>
    /// <param name="core">
    /// The core for EAL's main lcore, which does nothing after the start. Workers run on the cores of their threads.
    /// </param>
    public static IReadOnlyList<string> Make(DpdkOptions options, int core)
    {
        List<string> arguments =
        [
            "skep",
            "--lcores",
            $"0@{core}",
            "-m",
            $"{options.MemoryMb}",
            "--no-telemetry",
            "--file-prefix",
            FilePrefix,
            "--log-level",
            "warning",
        ];
        // EAL refuses --in-memory without huge pages. Without a shared configuration, it leaves no files either.
        arguments.AddRange(options.HugePages ? ["--in-memory"] : ["--no-huge", "--no-shconf"]);
        arguments.AddRange(options.PciDevices.Count == 0 ? ["--no-pci"] : options.PciDevices.SelectMany(static d => (string[])["-a", d]));
        arguments.AddRange(options.ExtraArguments);
        return arguments;
    }

    /// <summary>Returns the first core that this process may use.</summary>
    /// <param name="status">The text of /proc/self/status.</param>
    public static int FirstCore(string status)
    {
        const string key = "Cpus_allowed_list:";
        string list =
            status.Split('\n').FirstOrDefault(static l => l.StartsWith(key, StringComparison.Ordinal))?[key.Length..].Trim() ?? "";
        return int.TryParse(list.Split(',', '-')[0], out int core) ? core : 0;
    }
}
