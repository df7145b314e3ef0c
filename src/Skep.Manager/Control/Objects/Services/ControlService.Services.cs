using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Control;

public sealed partial class ControlService
{
    public override Task<GetServiceResponse> GetService(GetServiceRequest request, ServerCallContext context)
    {
        if (request.ServiceId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        Service service = _store.Read(view => view.Get<Service>(request.ServiceId))
            ?? throw Refusal.NotFound($"service {request.ServiceId} not found");
        if (request.InsertDefaults)
        {
            service = service.Clone();
            service.Spec = ServiceDefaults.Interpolate(service.Spec ?? new());
        }
        return Task.FromResult(new GetServiceResponse { Service = service });
    }

    public override Task<ListServicesResponse> ListServices(ListServicesRequest request, ServerCallContext context)
    {
        ListServicesRequest.Types.Filters? f = request.Filters;
        return Task.FromResult(new ListServicesResponse
        {
            Services =
            {
                List<Service>(s =>
                    Matching.OneOf(s.Spec?.Annotations?.Name ?? "", f?.Names)
                    && Matching.StartsWithOneOf(s.Spec?.Annotations?.Name ?? "", f?.NamePrefixes)
                    && Matching.StartsWithOneOf(s.Id, f?.IdPrefixes)
                    && Matching.HasLabels(s.Spec?.Annotations?.Labels, f?.Labels)
                    && Matching.OneOf(ObjectNames.RuntimeOf(s.Spec?.Task) ?? "", f?.Runtimes)),
            },
        });
    }

    public override async Task<CreateServiceResponse> CreateService(CreateServiceRequest request, ServerCallContext context)
    {
        Service service = await AdmitServiceAsync(request.Spec, request.Spec, a => a.CreateService(request.Spec), context);
        LogChange("service", service.Spec.Annotations.Name, service.Id, "created");
        return new CreateServiceResponse { Service = service };
    }

    public override async Task<UpdateServiceResponse> UpdateService(UpdateServiceRequest request, ServerCallContext context)
    {
        if (request.ServiceId.Length == 0 || request.ServiceVersion is null)
        {
            throw Refusal.Invalid();
        }
        var errors = new SpecErrors();
        errors.CheckKnown(request.Rollback, "", "UpdateServiceRequest: rollback");
        errors.ThrowFirst();
        bool isRollback = request.Rollback == UpdateServiceRequest.Types.Rollback.Previous;
        ServiceSpec? previous = isRollback ? _store.Read(view => view.Get<Service>(request.ServiceId))?.PreviousSpec : null;
        Service service = await AdmitServiceAsync(request.Spec, previous ?? request.Spec, a => a.UpdateServiceDirectly(request), context);
        LogChange("service", service.Spec.Annotations.Name, service.Id, isRollback ? "rolled back" : "updated");
        return new UpdateServiceResponse { Service = service };
    }

    public override async Task<RemoveServiceResponse> RemoveService(RemoveServiceRequest request, ServerCallContext context)
    {
        if (request.ServiceId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        await WriteAsync(
            tx =>
            {
                tx.Remove<Service>(request.ServiceId);
                ServiceRevisions.RecordRemoval(tx, request.ServiceId, new(Principal.Of(context).Author));
            },
            context);
        LogChange("service", request.ServiceId, request.ServiceId, "removed");
        return new RemoveServiceResponse();
    }

    public override Task<ListServiceStatusesResponse> ListServiceStatuses(ListServiceStatusesRequest request, ServerCallContext context) =>
        Task.FromResult(_store.Read(view => new ListServiceStatusesResponse
        {
            Statuses = { request.Services.Select(id => StatusOf(view, id)) },
        }));

    private static ListServiceStatusesResponse.Types.ServiceStatus StatusOf(IStoreView view, string id)
    {
        TaskCounts counts = TaskCounting.Of(view.Get<Service>(id) ?? new(), view.TasksByService(id), t => view.Get<Node>(t.NodeId));
        return new()
        {
            ServiceId = id,
            DesiredTasks = counts.DesiredTasks,
            RunningTasks = counts.RunningTasks,
            CompletedTasks = counts.CompletedTasks,
        };
    }

    // A rollback sends one spec, and stores another.
    private async Task<Service> AdmitServiceAsync(
        ServiceSpec sent, ServiceSpec spec, Func<Admission, Service?> admit, ServerCallContext? context)
    {
        SpecErrors errors = ServiceRules.Check(sent);
        errors.ThrowFirst();
        if (Unrecorded is not null && !spec.IsGlobal() && !SkepLabels.Requested(spec).HasPerNodeVolumes)
        {
            string? doubt = await Unrecorded.RefreshAsync([spec], context?.CancellationToken ?? default);
            if (doubt is not null)
            {
                throw Refusal.Precondition(doubt);
            }
        }
        return await AdmitAsync(errors, admit, context);
    }
}
