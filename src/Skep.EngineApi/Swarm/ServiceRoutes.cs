using System.Net;
using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.EngineApi.Http;
using Skep.EngineApi.Json;
using Skep.EngineApi.Objects;
using Skep.Specs;
using Skep.Specs.Validation;
using Rollback = Docker.Swarmkit.V1.UpdateServiceRequest.Types.Rollback;
using ServiceStatus = Docker.Swarmkit.V1.ListServiceStatusesResponse.Types.ServiceStatus;

namespace Skep.EngineApi.Swarm;

internal static class ServiceRoutes
{
    private const int StatusesPerCall = 1_000;

    public static async Task ListAsync(ApiRequest r, string nodeId)
    {
        Filters filters = r.Filters("id", "name", "label", "mode", "runtime");
        var request = new ListServicesRequest
        {
            Filters = new()
            {
                IdPrefixes = { filters["id"] },
                NamePrefixes = { filters["name"] },
                Labels = { filters.Labels },
                Runtimes = { RuntimesOf(filters) },
            },
        };
        List<Service> services = [.. (await r.Control.ListServicesAsync(request, r.Call)).Services
            .Where(s => filters.Allows("mode", mode => mode == ObjectNames.ModeOf(s.Spec)))];
        await IngressAddresses.AddAsync(r, services, nodeId);
        Dictionary<string, ServiceStatus> statuses = [];
        foreach (string[] ids in r.Flag("status") && r.Version.Has(41) ? services.Select(static s => s.Id).Chunk(StatusesPerCall) : [])
        {
            foreach (ServiceStatus status in (await r.Control.ListServiceStatusesAsync(new() { Services = { ids } }, r.Call)).Statuses)
            {
                statuses[status.ServiceId] = status;
            }
        }
        await r.RespondAsync(services, (json, service) =>
        {
            json.WriteStartObject();
            ServiceShapes.Service.WriteFields(json, ClientForm.Of(service, r.IsReadOnly));
            if (statuses.TryGetValue(service.Id, out ServiceStatus? status))
            {
                json.WriteStartObject("ServiceStatus");
                json.WriteNumber("RunningTasks", status.RunningTasks);
                json.WriteNumber("DesiredTasks", status.DesiredTasks);
                json.WriteNumber("CompletedTasks", status.CompletedTasks);
                json.WriteEndObject();
            }
            json.WriteEndObject();
        });
    }

    public static async Task InspectAsync(ApiRequest r, string key, string nodeId)
    {
        Service service = await r.ServiceAsync(key);
        if (r.Flag("insertDefaults"))
        {
            service = (await r.Control.GetServiceAsync(new() { ServiceId = service.Id, InsertDefaults = true }, r.Call)).Service;
        }
        await IngressAddresses.AddAsync(r, [service], nodeId);
        await r.RespondAsync(json => ServiceShapes.Service.Write(json, ClientForm.Of(service, r.IsReadOnly)));
    }

    public static async Task CreateAsync(ApiRequest r)
    {
        ServiceSpec spec = ServiceShapes.Spec.Read(await ReadAsync(r));
        if (spec.Annotations.Name.Length == 0)
        {
            spec.Annotations.Name = $"service_{Ids.New()[..8]}";
        }
        EngineApiMounts.Restrict(spec); // a leader of an earlier release would store the bind as it is
        SetLogin(spec, r, null);
        JsonArray? warnings = await WarningsAsync(r, null, spec);
        Service service = (await r.Control.CreateServiceAsync(new() { Spec = spec }, r.Call)).Service;
        await r.RespondAsync(new JsonObject { ["ID"] = service.Id, ["Warnings"] = warnings }, HttpStatusCode.Created);
    }

    public static async Task UpdateAsync(ApiRequest r, string key)
    {
        Service stored = await r.ServiceAsync(key);
        var request = new UpdateServiceRequest
        {
            ServiceId = stored.Id,
            ServiceVersion = r.ObjectVersion("service"),
            Spec = stored.Spec,
            Rollback = r.Query("rollback") switch
            {
                "" or "none" => Rollback.None,
                "previous" => Rollback.Previous,
                var other => throw ApiException.Invalid($"invalid rollback '{UserText.Short(other)}': expected previous or none"),
            },
        };
        JsonArray? warnings = null;
        if (request.Rollback == Rollback.None)
        {
            request.Spec = ServiceSpecs.Update(stored.Spec, await ReadAsync(r));
            SetLogin(request.Spec, r, r.Query("registryAuthFrom") switch
            {
                "" or "spec" => stored.Spec,
                "previous-spec" => stored.PreviousSpec ?? throw ApiException.Invalid("service does not have a previous spec"),
                var other =>
                    throw ApiException.Invalid($"invalid registryAuthFrom '{UserText.Short(other)}': expected spec or previous-spec"),
            });
            warnings = await WarningsAsync(r, stored.Spec, request.Spec);
        }
        await r.Control.UpdateServiceAsync(request, r.Call);
        await r.RespondAsync(new JsonObject { ["Warnings"] = warnings });
    }

    public static async Task RemoveAsync(ApiRequest r, string key) =>
        await r.Control.RemoveServiceAsync(new() { ServiceId = (await r.ServiceAsync(key)).Id }, r.Call);

    /// <summary>The runtimes that a list shows. Processes are shown as containers, so they are included by default.</summary>
    public static string[] RuntimesOf(Filters filters) =>
        filters["runtime"] is { Length: > 0 } runtimes ? runtimes : [ObjectNames.ContainerRuntime, NodeTraits.ProcessRuntime, ""];

    private static async Task<Sent> ReadAsync(ApiRequest r)
    {
        byte[] body = await r.ReadBodyAsync();
        NetworkIndex networks = await r.NetworksAsync();
        return Sent.Parse(body, new(r.Version) { NetworkId = key => networks.Find(key).Id });
    }

    private static void SetLogin(ServiceSpec spec, ApiRequest r, ServiceSpec? otherwise) => spec.Task?.Container?.PullOptions =
        r.Context.Request.Headers["X-Registry-Auth"].FirstOrDefault() is { Length: > 0 } login
            ? new() { RegistryAuth = login }
            : otherwise?.Task?.Container?.PullOptions;

    private static async Task<JsonArray?> WarningsAsync(ApiRequest r, ServiceSpec? before, ServiceSpec after)
    {
        // The warnings presume a valid spec. The manager reports the errors of any other.
        if (ServiceRules.Check(after).All.Count > 0)
        {
            return null;
        }
        IList<Node> nodes = ServiceWarnings.DependOnNodes(before, after) ? (await r.Control.ListNodesAsync(new(), r.Call)).Nodes : [];
        JsonNode?[] warnings = [.. ServiceWarnings.Of(before, after, nodes).Select(static warning => (JsonNode)warning.Message)];
        return warnings.Length == 0 ? null : new(warnings);
    }
}
