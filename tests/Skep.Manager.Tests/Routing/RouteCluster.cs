using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Manager.Endpoints.Table;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Tests.Endpoints;
using Skep.Manager.Tests.Stacks;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Routing;

/// <summary>Adds services with routes to a <see cref="StackCluster"/>, and reads what is served.</summary>
internal static class RouteCluster
{
    /// <param name="labels">KEY=VALUE.</param>
    public static ServiceSpec Spec(string name, string? stack, params string[] labels)
    {
        ServiceSpec spec = Shop.Service(name).Spec;
        spec.Annotations = new() { Name = name, Labels = { labels.Select(l => l.Split('=', 2)).ToDictionary(l => l[0], l => l[1]) } };
        if (stack is not null)
        {
            spec.Annotations.Labels[StackLabels.Namespace] = stack;
        }
        return spec;
    }

    public static string[] Traefik(string rule, params string[] more) =>
        ["traefik.enable=true", $"traefik.http.routers.r.rule={rule}", "traefik.http.services.s.loadbalancer.server.port=80", .. more];

    /// <summary>Creates or updates a service. The leader's loops do not run.</summary>
    /// <returns>The first error, or null.</returns>
    public static string? Admit(this StackCluster c, string name, string? stack, params string[] labels)
    {
        ServiceSpec spec = Spec(name, stack, labels);
        SpecErrors errors = ServiceRules.Check(spec);
        c.Store.Commit(tx =>
        {
            var admission = new Admission(tx, errors, c.Manager.Time.GetUtcNow().ToTimestamp());
            _ = tx.ByName<Service>(name) is { } stored
                ? admission.UpdateService(new() { ServiceId = stored.Id, ServiceVersion = stored.Meta.Version, Spec = spec })
                : admission.CreateService(spec);
        });
        return errors.All.Count > 0 ? errors.All[0].Message : null;
    }

    public static void Add(this StackCluster c, string name, string? stack, params string[] labels) =>
        Assert.Null(c.Admit(name, stack, labels));

    public static void Settle(this StackCluster c) => c.Manager.Run(5);

    public static void RemoveService(this StackCluster c, string name) =>
        c.Store.Commit(tx => tx.Remove<Service>(tx.ByName<Service>(name)!.Id));

    /// <summary>Each served host with its services, as "a.test: web api".</summary>
    public static string[] Served(this StackCluster c) => c.Store.Read(view => ServedHosts.Of(view)
        .Select(h => $"{h.Host}: {string.Join(' ', h.ServiceIds.Select(id => view.Get<Service>(id)!.Spec.Annotations.Name))}").ToArray());

    /// <summary>Gives a user the operator role for each label.</summary>
    public static void Grant(this StackCluster c, params string[] labels) => c.Store.Commit(tx => SharedKinds.Accounts.Put(tx, "ann", new()
    {
        Person = new() { Name = "ann", Grants = { labels.Select(l => new Grant { Role = V1.Grant.Types.Role.Operator, Label = l }) } },
    }));

    /// <summary>Upgrades all nodes, and makes n1 a router.</summary>
    public static void StartRouter(this StackCluster c, NodeRole role = NodeRole.Manager)
    {
        Array.ForEach(
            ["n1", "n2", "n3"],
            id => c.Store.Change<Node>(id, n => n.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}"));
        c.Store.Change<Node>("n1", n => (n.Role, n.Description.Engine.Labels[RouterLabel.OfNode]) = (role, ":80"));
        c.Routers.Add(new("n1", new() { HttpAddress = "192.0.2.1:80" }));
    }

    /// <summary>The entry that routers get for a service.</summary>
    public static RoutesEntry EntryOf(this EndpointTable table, string service) =>
        table.Topics.Routes.After(0).Single(row => row.Entry?.Routes?.ServiceName == service).Entry!.Routes;

    public static EndpointTable Table(this StackCluster c) => c.Store.Read(static view => new EndpointTable(view, 1, []));

    public static void FinalizeUpgrade(this StackCluster c)
    {
        Array.ForEach(["n1", "n2", "n3"], id => c.Store.Change<Node>(
            id, static n => n.Description.Engine.Labels[SkepMark.EngineLabel] = SkepMark.Version));
        c.Store.Commit(FinalizedRelease.Write);
    }

    /// <param name="options">OPTION=VALUE.</param>
    public static void Define(this StackCluster c, string name, params string[] options) => c.Set(settings => settings.Middlewares.Add(
        new NamedMiddleware { Name = name, Options = { options.Select(static o => o.Split('=', 2)).ToDictionary(o => o[0], o => o[1]) } }));

    public static RoutingSettings Set(this StackCluster c, Action<RoutingSettings> change)
    {
        RoutingSettings settings = c.Routes.GetSettings(new(), StackCluster.Call).GetAwaiter().GetResult();
        change(settings);
        return c.Routes.UpdateSettings(settings, StackCluster.Call).GetAwaiter().GetResult();
    }

    public static ExplainRouteResponse Explain(this StackCluster c, string host, params string[] anyLabel) =>
        c.Routes.Explain(new() { Host = host, AnyLabel = { anyLabel } }, StackCluster.Call).GetAwaiter().GetResult();

    public static RouteRow Row(this StackCluster c, string service) =>
        c.Routes.List(new(), StackCluster.Call).GetAwaiter().GetResult().Routes.Single(row => row.ServiceName == service);

    public static string[] Reasons(this StackCluster c, string service) =>
        c.Why.WhyService(new() { Service = service }, StackCluster.Call).GetAwaiter().GetResult().Service.Reasons
            .Select(r => r.Summary).ToArray();

    public static IList<string> StatusProblems(this StackCluster c) =>
        c.Why.ClusterStatus(new(), StackCluster.Call).GetAwaiter().GetResult().RouteProblems;
}
