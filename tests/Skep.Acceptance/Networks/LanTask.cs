using System.Net;
using Docker.Swarmkit.V1;
using Skep.TestEngine;

namespace Skep.Acceptance.Networks;

/// <summary>A running container of a <see cref="LanCluster"/>. It can be entered even while its engine or agent is down.</summary>
internal sealed record LanTask(SwarmTask Task, LanNode Node, int ProcessId)
{
    public string Id => Task.Id;

    /// <summary>Creates sockets in the container.</summary>
    public NetworkStack Network => new($"/proc/{ProcessId}/ns/net");

    public IPAddress AddressOn(string network, bool ipv6 = false) =>
        LanCluster.OfFamily(Task.Networks.Single(a => a.Network.Spec.Annotations.Name == network).Addresses, ipv6);

    /// <summary>Runs a shell script with the container's files and network.</summary>
    public Task<Said> RunAsync(string script) =>
        Shell.RunAsync("nsenter", ["--target", $"{ProcessId}", "--net", "--mount", "--uts", "/bin/sh", "-c", "PATH=/bin; " + script]);

    /// <summary>The addresses that the C library finds for a name, sorted; none if it is unknown. Needs the echo image.</summary>
    public async Task<IPAddress[]> ResolveAsync(string name)
    {
        Said said = await RunAsync($"echo-server resolve {name}");
        return said.Errors.Contains("not known", StringComparison.Ordinal) ? []
            : LanCluster.Sorted(said.Ok.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse));
    }

    /// <summary>Calls an echo service by name. Needs the echo image.</summary>
    public async Task<Echo> CallAsync(string name, int port = EchoServer.Port) =>
        Echo.Parse((await RunAsync($"echo-server call {name} {port}")).Ok);
}
