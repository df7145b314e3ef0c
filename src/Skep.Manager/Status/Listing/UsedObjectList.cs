using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Listing;

/// <summary>The lists of what services use: secrets, configs and networks.</summary>
internal sealed class UsedObjectList(RowsRequest request, ClusterStore store)
{
    private const int MaxServicesNamed = 20;

    private readonly Paging _paging = new(request.Search, request.Offset, request.Limit);
    private readonly LabelScope _scope = new(request.AnyLabel);

    /// <summary>One page of secrets.</summary>
    public FileRows Secrets() => Files<Secret>(static s => s.Spec.Annotations, ResourceType.Secret);

    /// <summary>One page of configs.</summary>
    public FileRows Configs() => Files<Config>(static c => c.Spec.Annotations, ResourceType.Config);

    /// <summary>One page of networks.</summary>
    public NetworkRows Networks()
    {
        (IEnumerable<Network> page, uint total) = Find<Network>(static n => n.Spec.Annotations);

        // No spec names the ingress network; its services have a virtual address in it.
        ILookup<string, Service> users = ServicesBy(static s => SpecReferences.NetworksOf(s.Spec).Select(static n => n.Target)
            .Concat((s.Endpoint?.VirtualIps ?? []).Select(static ip => ip.NetworkId)));
        IEnumerable<NetworkRow> rows = page.Select(n => RowParts.RowOf(n, Named(users[n.Id])));
        return new() { Rows = { rows }, Total = total };
    }

    private FileRows Files<T>(Func<T, Annotations> annotationsOf, ResourceType type)
        where T : class, IStoreObject
    {
        (IEnumerable<T> page, uint total) = Find(annotationsOf);
        ILookup<string, Service> users = ServicesBy(s => SpecReferences.IdsOf(s.Spec.Task, type).Concat(
            type == ResourceType.Secret && SpecReferences.CertificateOf(s.Spec) is { } name
                && store.Read(view => view.ByName<Secret>(name)) is { } certificate ? [certificate.Id] : []));
        IEnumerable<FileRow> rows = page.Select(file => new FileRow
        {
            Id = file.Id,
            Name = annotationsOf(file).Name,
            Labels = { annotationsOf(file).Labels },
            CreatedAt = file.Meta.CreatedAt,
            UpdatedAt = file.Meta.UpdatedAt,
            UsedBy = Named(users[file.Id]),
        });
        return new() { Rows = { rows }, Total = total };
    }

    private (IEnumerable<T> Page, uint Total) Find<T>(Func<T, Annotations> annotationsOf)
        where T : class, IStoreObject
    {
        T[] found = Array.FindAll(store.Read(static view => view.List<T>().ToArray()), o => Matches(o.Id, annotationsOf(o)));
        return (_paging.Page(found.OrderBy(o => annotationsOf(o).Name, StringComparer.OrdinalIgnoreCase)), (uint)found.Length);
    }

    private bool Matches(string id, Annotations annotations) =>
        _scope.Allows(annotations) && (_paging.MatchesAll || _paging.Matches(annotations.Name, id, RowParts.LabelText(annotations)));

    private ILookup<string, Service> ServicesBy(Func<Service, IEnumerable<string>> usedIds) =>
        store.Read(static view => view.List<Service>().ToArray())
            .Where(s => _scope.Allows(s.Spec.Annotations))
            .SelectMany(s => usedIds(s).Distinct(StringComparer.Ordinal), static (service, id) => (service, id))
            .ToLookup(static use => use.id, static use => use.service, StringComparer.Ordinal);

    private static UsedBy Named(IEnumerable<Service> services)
    {
        List<NamedService> all = [.. services.Select(static s => new NamedService { Id = s.Id, Name = s.Spec.Annotations.Name })];
        return new()
        {
            Services = { all.OrderBy(static s => s.Name, StringComparer.OrdinalIgnoreCase).Take(MaxServicesNamed) },
            Total = (uint)all.Count,
        };
    }
}
