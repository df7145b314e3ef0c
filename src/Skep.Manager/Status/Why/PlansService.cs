using Grpc.Core;
using Skep.Api;
using Skep.Manager.Scheduling;
using Skep.Specs;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Admits a set of specs in a transaction that is never committed, and reports what would happen.</summary>
public sealed class PlansService(ClusterStore store, SharedFleet fleet, TimeProvider time) : Plans.PlansBase
{
    public override Task<PlanResponse> Plan(PlanRequest request, ServerCallContext context)
    {
        PlanLimits.Check(request);
        HashSet<string> updated = [];
        if (request.Services.FirstOrDefault(s => s.ServiceId.Length > 0 && !updated.Add(s.ServiceId)) is { } twice)
        {
            throw Refusal.Invalid($"service {UserText.Short(twice.ServiceId)} is in the plan more than once");
        }
        var run = new DryRun(store, fleet, time.GetUtcNow(), new(request.AnyLabel), context.CancellationToken);
        var response = new PlanResponse
        {
            Networks = { request.Networks.Select(s => run.Add(s.Annotations, NetworkRules.Check(s), (a, id) => a.CreateNetwork(s, id))) },
            Secrets = { request.Secrets.Select(s => run.Add(s.Annotations, FileRules.Check(s), (a, id) => a.CreateSecret(s, id))) },
            Configs = { request.Configs.Select(s => run.Add(s.Annotations, FileRules.Check(s), (a, id) => a.CreateConfig(s, id))) },
            Services = { request.Services.Select((s, i) => run.Plan(s, isLast: i == request.Services.Count - 1)) },
        };
        run.Finish();
        return Task.FromResult(response);
    }
}
