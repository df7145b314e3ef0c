using System.Net;

namespace Skep.Node.Preflight;

/// <summary>Checks that the node's ports are free.</summary>
internal static class PortCheck
{
    public const string Name = "port";

    // Suggest a port far from the usual ones, which the node itself may need.
    private const int Elsewhere = 10;

    /// <param name="ports">The listen addresses, and the processes that already use them.</param>
    public static CheckResult Decide(IReadOnlyList<WantedPort> ports, NodePart part)
    {
        WantedPort[] needed = [.. ports.Where(port => !port.ByManagersOnly || part != NodePart.Worker)];
        if (needed.FirstOrDefault(static port => port.Holder is { MayBeThisNode: true }) is { } unknown)
        {
            return new(
                Name,
                CheckLevel.Ok,
                $"unknown: {unknown.Listen.Port} is in use by {unknown.Holder}, which may be this node; "
                + "run sudo swarmd preflight to find out");
        }
        WantedPort[] taken = [.. needed.Where(static port => port.Holder is { IsThisNode: false })];
        if (taken.Length == 0)
        {
            return new(Name, CheckLevel.Ok, Good(needed));
        }
        string who = string.Join(", ", taken.Select(static port => $"{port.Listen.Port} is in use by {port.Holder}"));
        string others = string.Join(' ', taken.Select(static port => $"{port.Flag} {Next(port.Listen)}"));
        return part == NodePart.Either && taken.All(static port => port.ByManagersOnly)
            ? new(Name, CheckLevel.Warning, $"{who}. A worker does not need it; for a manager choose another port: {others}")
            : new(Name, CheckLevel.Error, $"{who}. Stop it, or choose another port: {others}");
    }

    private static string Good(WantedPort[] needed)
    {
        if (needed.Length == 0)
        {
            return "not needed: this node is a worker";
        }
        WantedPort[] held = Array.FindAll(needed, static port => port.Holder is not null);
        static string List(WantedPort[] ports) => string.Join(", ", ports.Select(static port => port.Listen.Port));
        return held is [var first, ..] ? $"this node's own {first.Holder} serves {List(held)}" : $"available: {List(needed)}";
    }

    private static IPEndPoint Next(IPEndPoint listen) =>
        new(listen.Address, listen.Port + (listen.Port <= IPEndPoint.MaxPort - Elsewhere ? Elsewhere : -Elsewhere));
}

/// <summary>A port that the node needs.</summary>
/// <param name="Flag">The flag that sets it.</param>
/// <param name="Listen">Where.</param>
/// <param name="ByManagersOnly">Whether workers do without it.</param>
/// <param name="Holder">The process that already uses it; null if it is free.</param>
internal sealed record WantedPort(string Flag, IPEndPoint Listen, bool ByManagersOnly, PortHolder? Holder);

/// <summary>A process that listens on a port.</summary>
/// <param name="Program">Its name; null if this user has no permission to see it.</param>
/// <param name="IsThisNode">Whether it is the daemon that holds the state directory, or its traffic process.</param>
internal sealed record PortHolder(string? Program, int? Pid, string User, bool IsThisNode)
{
    /// <summary>Whether it could be this node's daemon, which this user cannot inspect.</summary>
    public bool MayBeThisNode { get; init; }

    public override string ToString() => Program is null ? $"a process of user {User}" : $"{Program} (pid {Pid})";
}
