using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;
using Cause = Skep.Manager.Routing.Claims.ClaimConflict.Cause;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Checks the routes of a service that is being admitted, and records their claims in the same transaction. A conflict is an error only
/// for a route that the request adds to <c>skep.route</c>: Traefik's labels may be meant for the user's own Traefik.
/// </summary>
/// <param name="visible">The services that the user may operate and errors may name; null if authorization has checked both.</param>
internal sealed class RouteAdmission(WriteTransaction tx, LabelScope? visible)
{
    // The rest of the transaction is for the service and its deployment. The claims that do not fit are left to the ClaimKeeper.
    private const int MaxChanges = ClusterStore.MaxChanges - 8;
    private const int MaxBytes = ClusterStore.MaxTransactionBytes / 4;

    /// <summary>The spec that a stored service has once the deployment is over; null if it is removed. So a route can move.</summary>
    public Func<Service, ServiceSpec?> SpecAfter { get; init; } = static service => service.Spec;

    /// <summary>Whether the transaction is never committed, and so has no limits.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>The routes that are admitted, but will not be served.</summary>
    public List<SpecProblem> Warnings { get; } = [];

    /// <summary>Adds the conflicts of a service to the errors, and records its claims if there are no errors at all.</summary>
    /// <param name="stored">Its previous version, or null.</param>
    /// <returns>Whether there are no errors.</returns>
    public bool TryAdmit(Service service, Service? stored, SpecErrors errors)
    {
        if (!(ServiceRoutes.MayHave(service.Spec) || ServiceRoutes.MayHave(stored?.Spec)) || DeclaredRoutes.AreSame(service, stored))
        {
            return errors.All.Count == 0;
        }

        // An earlier release would serve the routes without these middlewares.
        string guards = SkepLabels.RouteMiddlewares.Name;
        if (service.Spec.Annotations.Labels.ContainsKey(guards)
            && FinalizedRelease.WhyNot(tx, Feature.RouterSettings, $"label {guards}") is { } early)
        {
            errors.Add($"annotations.labels.{guards}", early, StatusCode.FailedPrecondition);
        }
        var rules = ClaimRules.Of(tx, service);
        HashSet<Claim> added = [.. AddedRoutes.Of(service.Spec, stored).Select(Claim.Of)];
        added.IntersectWith(DeclaredRoutes.Of(service, rules.Settings).Where(static r => !r.IsFromTraefik).Select(r => Claim.Of(r.Route)));
        HashSet<string> authorized = [.. added.Select(static claim => claim.Host)];
        Func<Service, bool>? AuthorizationOf(string host) => authorized.Contains(host) ? IsVisible : null;

        bool? hasRouters = null;
        foreach ((Claim claim, bool isFromTraefik) in DeclaredRoutes.Of(service, rules.Settings)
            .OrderBy(static r => r.IsFromTraefik).Select(static r => (Claim.Of(r.Route), r.IsFromTraefik)).DistinctBy(static r => r.Item1))
        {
            ClaimConflict? conflict =
                rules.ConflictOf(service, claim.Host, AuthorizationOf(claim.Host)) ?? PathConflict(rules, service, claim);
            if (conflict is null)
            {
                continue;
            }
            string why = conflict.Describe(claim, IsVisible);
            string field = isFromTraefik ? "annotations.labels" : $"annotations.labels.{SkepLabels.Route.Name}";
            if (added.Contains(claim))
            {
                errors.Add(field, $"route {claim}: {why}", StatusCode.AlreadyExists);
            }
            else if (IsDryRun && Warnings.Count < PlanLimits.MaxProblems
                && (!isFromTraefik || (hasRouters ??= tx.List<Node>().Any(RouterLabel.IsRouter))))
            {
                Warnings.Add(new() { Field = field, Message = $"route {claim} will not be served: {why}" });
            }
        }
        if (errors.All.Count > 0)
        {
            return false;
        }
        foreach (string host in DeclaredRoutes.ClaimsOf(stored, rules.Settings).Concat(DeclaredRoutes.ClaimsOf(service, rules.Settings))
            .Select(static claim => claim.Host).Distinct())
        {
            StoredHost record = rules.Settle(host, service, AuthorizationOf(host));
            if (IsDryRun || (tx.ChangeCount < MaxChanges && tx.SizeBytes + record.CalculateSize() < MaxBytes))
            {
                ClaimRules.Put(tx, host, record);
            }
        }
        return true;
    }

    private bool IsVisible(Service service) => visible?.Allows(service.Spec?.Annotations) != false;

    private ClaimConflict? PathConflict(ClaimRules rules, Service service, Claim claim)
    {
        List<Service> holders = [.. rules.HoldersOf(claim)];
        if (holders.TakeWhile(holder => holder.Id != service.Id).FirstOrDefault(Keeps) is { } first)
        {
            return new(Cause.SamePath, claim.Host, first);
        }
        return holders.Count == 0 && rules.CountOf(claim.Host) >= ClaimRules.MaxClaimsPerHost ? new(Cause.TooManyClaims, claim.Host) : null;

        bool Keeps(Service holder) => SpecAfter(holder) is { } spec && (ReferenceEquals(spec, holder.Spec)
            || ServiceRoutes.Requested(spec, rules.Settings, static _ => null).Routes.Any(r => Claim.Of(r.Route) == claim));
    }
}
