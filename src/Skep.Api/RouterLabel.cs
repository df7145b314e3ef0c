using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Api;

/// <summary>Which nodes are HTTP routers.</summary>
public static class RouterLabel
{
    /// <summary>The engine label of a node that was started as a router. Its value lists the listen addresses.</summary>
    public const string OfNode = "skep.router";

    /// <summary>The engine label of a router whose own machine's firewall closes one of its ports. Its value has the fix.</summary>
    public const string Closed = "skep.router.closed";

    /// <summary>Whether a node was started as a router. Any node can claim that.</summary>
    public static bool IsRouter(Node node) => node.Description?.Engine?.Labels.ContainsKey(OfNode) == true;

    /// <summary>Whether a node may get routes and private keys.</summary>
    public static bool IsAllowed(Node node, RoutingSettings settings) =>
        node.Role == NodeRole.Manager || settings.RouterNodeIds.Contains(node.Id);

    /// <summary>Whether any of the settings needs <see cref="Feature.RouterSettings"/>.</summary>
    public static bool UsesLaterSettings(RoutingSettings settings) =>
        settings.RedirectsToHttps || settings.ExposesByDefault || settings.Middlewares.Count > 0 || settings.AcmeDns is not null;
}
