using System.Net;
using System.Net.NetworkInformation;
using Docker.DotNet.Models;
using Skep.Networking.Model;
using SpecMount = Docker.Swarmkit.V1.Mount;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Compares a running container with its task. An engine may accept a request and ignore a part of it: Docker 28 discards the MAC
/// address when it connects a container to a network, and the tunnels then cannot reach the container. Pure.
/// </summary>
internal static class ContainerMismatch
{
    /// <summary>Describes the first address or mount that differs; null if none does, or if the container is not running.</summary>
    /// <param name="files">The bind mounts of the task's secrets and configs.</param>
    public static string? Find(SwarmTask task, IReadOnlyList<Mount> files, ContainerInspectResponse container)
    {
        // A container that has exited has no addresses.
        if (container.State?.Running != true)
        {
            return null;
        }

        if (container.State.Paused)
        {
            return "the container is paused, until docker unpause";
        }

        // Not every engine lists tmpfs mounts, and they hold no data.
        IEnumerable<SpecMount> mounts = task.Spec.Container.Mounts.Where(static m => m.Type != SpecMount.Types.Type.Tmpfs);
        string?[] mismatches =
        [
            .. TaskNetwork.Overlays(task).Select(attachment => CompareAddresses(attachment, task, container)),
            FindOtherOverlay(task, container),
            .. mounts.Select(mount => CompareMount(mount.Target, VolumeName(mount), mount.Readonly, container)),
            .. files.Select(file => CompareMount(file.Target!, volume: null, isReadOnly: true, container)),
        ];
        return mismatches.FirstOrDefault(static mismatch => mismatch is not null);
    }

    /// <summary>The path in the container that a mount's target names.</summary>
    public static string Normalize(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path, "/"));

    private static string? CompareAddresses(Attachment attachment, SwarmTask task, ContainerInspectResponse container)
    {
        string network = $"network {attachment.Network.Name}";
        EndpointSettings? endpoint = container.NetworkSettings?.Networks?.FirstOrDefault(n => n.Key == attachment.Network.Bridge).Value;
        if (endpoint is null)
        {
            return $"{network}: the container is not connected to it";
        }

        if (!IsAddress(endpoint.IPAddress, attachment.IPv4))
        {
            return $"{network}: the container's address is {OrNone(endpoint.IPAddress)} instead of {attachment.IPv4}";
        }

        if (attachment.IPv6 is { } ipv6 && !DisablesIPv6(task) && !IsAddress(endpoint.GlobalIPv6Address, ipv6))
        {
            return $"{network}: the container's IPv6 address is {OrNone(endpoint.GlobalIPv6Address)} instead of {ipv6}";
        }

        if (!PhysicalAddress.TryParse(endpoint.MacAddress, out PhysicalAddress? mac) || !mac.Equals(attachment.Mac))
        {
            return $"{network}: the container's MAC address is {OrNone(endpoint.MacAddress)} instead of {attachment.Mac.Text()}, so "
                + "other nodes cannot reach it";
        }

        return null;
    }

    // The engine has given it an address that the managers may have given to another task or service.
    private static string? FindOtherOverlay(SwarmTask task, ContainerInspectResponse container)
    {
        string? other = (container.NetworkSettings?.Networks?.Keys ?? [])
            .Where(static name => name.StartsWith(Reserved.BridgePrefix, StringComparison.Ordinal))
            .Except(TaskNetwork.Overlays(task).Select(static attachment => attachment.Network.Bridge)).FirstOrDefault();
        return other is null ? null : $"the container is connected to {other}, an overlay network that its task does not have";
    }

    // The source of a bind mount is not compared: engines resolve its links, and the node replaces that of an engine's socket.
    private static string? CompareMount(string target, string? volume, bool isReadOnly, ContainerInspectResponse container)
    {
        MountPoint? mount = container.Mounts?.FirstOrDefault(m => Normalize(m.Destination ?? "/") == Normalize(target));
        if (mount is null)
        {
            return $"mount {target}: the container does not have it";
        }

        if (volume is not null && mount.Name != volume)
        {
            return $"mount {target}: the container's volume is {OrNone(mount.Name)} instead of {volume}";
        }

        return isReadOnly && mount.RW ? $"mount {target}: it is writable instead of read-only" : null;
    }

    // The engine then leaves out the address, as the task has asked.
    private static bool DisablesIPv6(SwarmTask task) =>
        task.Spec.Container.Sysctls.Any(static s => s.Key.EndsWith(".disable_ipv6", StringComparison.Ordinal) && s.Value == "1")
        || task.Networks.SelectMany(InterfaceSysctls.Of).Any(static entry => entry.EndsWith(".disable_ipv6=1", StringComparison.Ordinal));

    private static string? VolumeName(SpecMount mount) =>
        mount.Type == SpecMount.Types.Type.Volume && mount.Source.Length > 0 ? mount.Source : null;

    private static bool IsAddress(string? text, IPAddress expected) =>
        IPAddress.TryParse(text, out IPAddress? address) && address.Equals(expected);

    private static string OrNone(string? text) => string.IsNullOrEmpty(text) ? "none" : text;
}
