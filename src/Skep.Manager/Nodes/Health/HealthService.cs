using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Grpc.Core;

namespace Skep.Manager.Health;

/// <summary>Reports which parts of this manager are working; joining managers and tools query it.</summary>
public sealed class HealthService : Docker.Swarmkit.V1.Health.HealthBase
{
    /// <summary>The part for consensus, on the remote address.</summary>
    public const string Raft = "Raft";

    /// <summary>The part for the control socket.</summary>
    public const string ControlApi = "ControlAPI";

    private readonly ConcurrentDictionary<string, HealthCheckResponse.Types.ServingStatus> _parts = new(StringComparer.Ordinal);

    /// <summary>Records whether a part is working.</summary>
    public void Set(string part, bool serving) => _parts[part] =
        serving ? HealthCheckResponse.Types.ServingStatus.Serving : HealthCheckResponse.Types.ServingStatus.NotServing;

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context)
    {
        if (request.Service.Length == 0)
        {
            return Task.FromResult(new HealthCheckResponse { Status = HealthCheckResponse.Types.ServingStatus.Serving });
        }
        return _parts.TryGetValue(request.Service, out HealthCheckResponse.Types.ServingStatus status)
            ? Task.FromResult(new HealthCheckResponse { Status = status })
            : throw new RpcException(new Status(StatusCode.NotFound, "unknown service"));
    }
}
