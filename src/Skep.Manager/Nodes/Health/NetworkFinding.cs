using Docker.Swarmkit.V1;

namespace Skep.Manager.Health;

/// <summary>A problem of a node's overlay networks or published ports.</summary>
/// <param name="ServiceId">The service that it affects; empty if it affects the whole node.</param>
internal sealed record NetworkFinding(Node Node, string Text, string ServiceId);
