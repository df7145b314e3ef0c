namespace Skep.TestEngine;

/// <summary>Runs Podman's API service on a <see cref="LanMachine"/>, which has no systemd and shares the real machine's files.</summary>
public static class PodmanSetup
{
    /// <summary>Writes its configuration into the directory, and returns its command line.</summary>
    public static async Task<string[]> PrepareAsync(string program, string directory, string socket)
    {
        string prefix = Path.GetDirectoryName(Path.GetDirectoryName(program))!, configuration = Path.Combine(directory, "containers.conf");
        await File.WriteAllTextAsync(configuration, $"""
            [containers]
            default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
            http_proxy = false
            log_driver = "k8s-file"
            [network]
            network_backend = "netavark"
            network_config_dir = "{directory}/networks"
            [engine]
            cgroup_manager = "cgroupfs"
            conmon_path = ["{prefix}/bin/conmon"]
            events_logger = "file"
            helper_binaries_dir = ["{prefix}/lib/podman"]
            lock_type = "file"
            retry = 0
            runtime = "runc"
            """);
        File.Delete(socket);
        return [.. Command(program, directory), "system", "service", "--time", "0", "unix://" + socket];
    }

    /// <summary>The <c>podman</c> command for the service in that directory.</summary>
    public static string[] Command(string program, string directory) =>
        ["env", $"CONTAINERS_CONF={directory}/containers.conf", program, "--root", $"{directory}/data", "--runroot", "/run/containers"];
}
