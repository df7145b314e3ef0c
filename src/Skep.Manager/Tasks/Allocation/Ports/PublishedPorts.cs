using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using static Docker.Swarmkit.V1.PortConfig.Types;

namespace Skep.Manager.Allocation;

/// <summary>Matches the ports in a service's spec with those that it was assigned. Pure.</summary>
internal static class PublishedPorts
{
    /// <summary>Whether the assigned ports match the spec.</summary>
    public static bool AreAllocated(Service service) =>
        Match(service.Spec?.Endpoint?.Ports ?? [], service.Endpoint?.Ports ?? []) is { } had && had.All(p => p is not null)
        && had.Count == (service.Endpoint?.Ports.Count ?? 0);

    /// <summary>
    /// Releases the service's ports and reserves those in its spec. A port that was assigned automatically stays the same.
    /// </summary>
    /// <param name="table">The ports of all services.</param>
    /// <param name="error">Why a port cannot be assigned. It names no other service, which may be another team's.</param>
    /// <returns>The ports, in the order of the spec. If there is an error, null, and nothing is reserved.</returns>
    public static List<PortConfig>? Allocate(PortTable table, Service service, out string? error)
    {
        RepeatedField<PortConfig> requested = service.Spec?.Endpoint?.Ports ?? [];
        List<PortConfig?> had = Match(requested, service.Endpoint?.Ports ?? []);
        table.Free(service.Id);
        NoteBoundPorts(table, service);
        var ports = new PortConfig[requested.Count];
        // Ports with a number come first, so that no automatic port takes one of them.
        for (int i = 0; i < requested.Count; i++)
        {
            ports[i] = requested[i].Clone();
            if (requested[i].PublishMode == PublishMode.Host)
            {
                if (requested[i].PublishedPort != 0)
                {
                    table.NoteHostPort(service.Id, requested[i].PublishedPort);
                }
            }
            else if (requested[i].PublishedPort != 0 && !table.TryTake(service.Id, requested[i].Protocol, requested[i].PublishedPort))
            {
                string holder = table.HolderOf(requested[i].Protocol, requested[i].PublishedPort)!;
                table.Free(service.Id);
                error = holder == service.Id
                    ? $"port '{requested[i].PublishedPort}' is published twice by the service; publish each port once"
                    : $"port '{requested[i].PublishedPort}' is already in use by another service as an ingress port";
                return null;
            }
        }
        for (int i = 0; i < requested.Count; i++)
        {
            if (requested[i].PublishMode == PublishMode.Host || requested[i].PublishedPort != 0)
            {
                continue;
            }
            uint? port = had[i] is { PublishedPort: > 0 } kept && table.TryTake(service.Id, kept.Protocol, kept.PublishedPort)
                ? kept.PublishedPort
                : table.TakeDynamic(service.Id, requested[i].Protocol);
            if (port is null)
            {
                table.Free(service.Id);
                error = $"no port from {PortTable.FirstDynamic} to {PortTable.LastDynamic} is free; specify a published port";
                return null;
            }
            ports[i].PublishedPort = port.Value;
        }
        error = null;
        return [.. ports];
    }

    /// <summary>Reserves the ports that a service was assigned before.</summary>
    public static void Hold(PortTable table, Service service)
    {
        table.Free(service.Id);
        NoteBoundPorts(table, service);
        foreach (PortConfig port in service.Endpoint?.Ports ?? [])
        {
            if (port.PublishMode == PublishMode.Host)
            {
                if (port.PublishedPort != 0)
                {
                    table.NoteHostPort(service.Id, port.PublishedPort);
                }
            }
            else if (port.PublishedPort != 0)
            {
                table.TryTake(service.Id, port.Protocol, port.PublishedPort);
            }
        }
    }

    private static void NoteBoundPorts(PortTable table, Service service)
    {
        foreach (BoundPort port in SkepLabels.Of(service).BoundPorts.Where(static p => p.PublishedPort != 0))
        {
            table.NoteHostPort(service.Id, port.PublishedPort);
        }
    }

    // Returns the assigned port for each port in the spec; null if there is none yet. A port with a number matches only that number.
    private static List<PortConfig?> Match(IReadOnlyList<PortConfig> requested, IReadOnlyList<PortConfig> have)
    {
        var left = new List<PortConfig>(have);
        var result = new PortConfig?[requested.Count];
        for (int pass = 0; pass < 2; pass++)
        {
            for (int i = 0; i < requested.Count; i++)
            {
                PortConfig wanted = requested[i];
                bool exact = wanted.PublishedPort != 0 || wanted.PublishMode == PublishMode.Host;
                if (exact != (pass == 0))
                {
                    continue;
                }
                result[i] = left.Find(
                    p => p.Name == wanted.Name && p.Protocol == wanted.Protocol
                        && p.TargetPort == wanted.TargetPort && p.PublishMode == wanted.PublishMode
                        && (exact ? p.PublishedPort == wanted.PublishedPort : p.PublishedPort != 0));
                if (result[i] is { } found)
                {
                    left.Remove(found);
                }
            }
        }
        return [.. result];
    }
}
