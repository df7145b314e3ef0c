using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;

namespace Skep.Manager.Why;

/// <summary>What the store says about the path from a task to a name. It has no service that the caller may not view.</summary>
/// <param name="From">The name of the service or task that the caller gave.</param>
/// <param name="Source">The task that sends the probes; null if none is running.</param>
/// <param name="Networks">The names of the source's overlay networks.</param>
/// <param name="Destinations">What the name stands for on each of these networks that has it.</param>
/// <param name="Elsewhere">Without destinations: a service that has the name on other networks, or on none.</param>
internal sealed record PathFacts(
    string From, PlacedTask? Source, string To, uint Port, string[] Networks, Destination[] Destinations, OtherService? Elsewhere)
{
    /// <summary>The IPv4 address among addresses with prefix lengths.</summary>
    public static string? IPv4Of(IEnumerable<string> addresses) => addresses.Select(static a => a.Split('/')[0])
        .FirstOrDefault(static a => IPAddress.TryParse(a, out IPAddress? parsed) && parsed.AddressFamily == AddressFamily.InterNetwork);
}

/// <summary>A task with its node.</summary>
/// <param name="Address">Its IPv4 address on the network in question.</param>
internal sealed record PlacedTask(SwarmTask Task, Node Node, string Address = "")
{
    public string Name => ObjectNames.ServiceAndSlot(Task);

    public string NodeName => ObjectNames.Of(Node);

    /// <summary>Whether it gets traffic. A task with a health check is not running until it is healthy.</summary>
    public bool IsServing => Task.IsWanted() && LostTasks.IsRunning(Task, Node);
}

/// <summary>What a name stands for on one network. Several services may share an alias.</summary>
/// <param name="Service">The name of the first service.</param>
/// <param name="MaxMtu">The limit that the network's options set; 0 for none.</param>
/// <param name="Addresses">The addresses that a lookup may return.</param>
/// <param name="Tasks">Those that have a node and have not ended.</param>
internal sealed record Destination(
    string Network, uint MaxMtu, string Service, string[] VirtualIps, IReadOnlySet<string> Addresses, PlacedTask[] Tasks);

/// <param name="Networks">The names of its overlay networks.</param>
internal sealed record OtherService(string Name, string[] Networks);
