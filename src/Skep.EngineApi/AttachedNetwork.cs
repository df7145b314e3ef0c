namespace Skep.EngineApi;

/// <summary>A container's place in a network of the cluster, in the terms of the node's engine.</summary>
/// <param name="Bridge">The engine's network.</param>
/// <param name="Gateway">The address of the DNS server.</param>
/// <param name="IPv6">Null if the network has none.</param>
public sealed record AttachedNetwork(string Bridge, string Gateway, string Mac, string IPv4, string? IPv6);
