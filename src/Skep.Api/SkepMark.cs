using System.Reflection;
using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Api;

/// <summary>
/// Marks a node as one that runs Skep, which is required for managers: SwarmKit's managers use another Raft protocol
/// (docs/adr/0004-foreign-managers.md). The mark prevents mistakes, not attacks; for those there is the manager token.
/// </summary>
public static class SkepMark
{
    /// <summary>The gRPC header of every certificate request; its value is the node's version.</summary>
    public const string Header = "skep-version";

    /// <summary>The engine label in a node's description; its value is the node's version.</summary>
    public const string EngineLabel = "skep.version";

    /// <summary>The engine label that differs between machines, and between the boots of one.</summary>
    public const string BootLabel = "skep.boot-id";

    /// <summary>This binary's version.</summary>
    public static string Version { get; } =
        typeof(SkepMark).Assembly
            .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "0.0.0";

    public static Metadata NewHeaders() => new() { { Header, Version } };

    /// <summary>Whether a call comes from a node that runs Skep.</summary>
    public static bool IsOn(Metadata headers)
    {
        return headers.Any(h => h.Key == Header && !h.IsBinary && h.Value.Length > 0);
    }

    /// <summary>The version of a node in the store; null if it does not run Skep.</summary>
    public static string? VersionOf(Node node) => node.Description?.Engine?.Labels.GetValueOrDefault(EngineLabel);

    /// <summary>The value of <see cref="BootLabel"/>; null if the node has none.</summary>
    public static string? BootOf(NodeDescription? description) => description?.Engine?.Labels.GetValueOrDefault(BootLabel);

    /// <summary>Whether a node in the store runs Skep.</summary>
    public static bool IsOn(Node node)
    {
        return node.Description?.Engine?.Labels.ContainsKey(EngineLabel) ?? false;
    }
}
