using Grpc.Core;
using Skep.V1;

namespace Skep.Agent.Tests.Support;

/// <summary>The drains of a <see cref="FakeManager"/>.</summary>
internal sealed class FakeRouters : Routers.RoutersBase
{
    public Watched<DrainTaskRequest> Drains { get; } = new("a drain");

    /// <summary>Gives the number of pending routers, or throws. By default the cluster has no routers.</summary>
    public Func<DrainTaskRequest, Task<uint>> Respond { get; set; } = static _ => Task.FromResult(0u);

    public override async Task<DrainTaskResponse> Drain(DrainTaskRequest request, ServerCallContext context)
    {
        Task<uint> pending = Respond(request);
        Drains.Add(request);
        return new() { PendingRouters = await pending.WaitAsync(context.CancellationToken) };
    }
}
