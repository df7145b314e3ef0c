using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Orchestration.Updates;
using Skep.Manager.Why;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Rollouts;

/// <summary>Lists revisions, plans rollbacks and promotes canaries.</summary>
public sealed class RolloutsService(ClusterStore store, WhyExplainer why, TimeProvider time) : V1.Rollouts.RolloutsBase
{
    public override Task<ListRevisionsResponse> ListRevisions(ListRevisionsRequest request, ServerCallContext context)
    {
        WhySnapshot cluster = why.Digest.Snapshot();
        RevisionView kept = cluster.RevisionsOf(cluster.Service(request.ServiceId) ?? throw NotFound(request.ServiceId));
        return Task.FromResult(new ListRevisionsResponse { Revisions = { kept.All.Select(r => kept.Describe(r, request.WithValues)) } });
    }

    public override Task<Fix> PlanRollback(PlanRollbackRequest request, ServerCallContext context)
    {
        WhySnapshot cluster = why.Digest.Snapshot();
        Service service = cluster.Service(request.ServiceId) ?? throw NotFound(request.ServiceId);
        RevisionView kept = cluster.RevisionsOf(service);
        Revision revision = (request.Revision == 0 ? kept.LastHealthy : kept.All.FirstOrDefault(r => r.Number == request.Revision))
            ?? throw Refusal.NotFound(
                $"{service.Spec.Annotations.Name} has no {(request.Revision == 0 ? "healthy revision" : $"revision {request.Revision}")}; "
                + $"the kept revisions are: {string.Join(", ", kept.All.Select(static r => $"{r.Number}").DefaultIfEmpty("none"))}");
        return kept.WhyNotRestorable(revision) is { } obstacle
            ? throw Refusal.Precondition($"revision {revision.Number} cannot be restored: {obstacle}; update the service instead")
            : Task.FromResult(FixFinder.WithPreview(kept.RollBack(revision), service, cluster));
    }

    public override async Task<PromoteServiceResponse> Promote(PromoteServiceRequest request, ServerCallContext context)
    {
        var response = new PromoteServiceResponse();
        await store.WriteAsync(tx =>
        {
            var snapshot = ServiceSnapshot.Of(request.ServiceId, tx, null);
            Service service = snapshot.Service ?? throw NotFound(request.ServiceId);
            string name = service.Spec.Annotations.Name;
            if (!Canaries.HoldsBack(snapshot.Canary, service))
            {
                throw Refusal.Precondition($"{name} has no canaries that await a promotion");
            }
            if (request.Revision != 0 && request.Revision != ServiceRevisions.Stored.Find(tx, service.Id)?.Revisions[0].Number)
            {
                throw Refusal.Precondition($"the canaries of {name} do not run revision {request.Revision}: review its revisions");
            }
            response.Service = request.Force || CanaryVerdict.Of(snapshot, null, time.GetUtcNow()).IsHealthy
                ? Canaries.Promote(tx, service, snapshot.Canary, time.GetUtcNow())
                : throw Refusal.Precondition(
                    $"the canaries of {name} have failed, or have not run for the monitor period: wait, or force the promotion");
        });
        return response;
    }

    private static RpcException NotFound(string id) => Refusal.NotFound($"service {UserText.Short(id)} not found");
}
