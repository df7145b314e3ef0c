using Grpc.Net.Client;

namespace Skep.Agent.Executors.Docker;

/// <summary>A manager from which the node can fetch the cluster's images.</summary>
/// <param name="Address">Names it in errors.</param>
/// <param name="Open">Opens a new connection that authenticates as this node.</param>
public sealed record ImageSource(string Address, Func<GrpcChannel> Open);
