using Docker.Swarmkit.V1;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;
using Cause = Skep.Manager.Routing.Claims.ClaimConflict.Cause;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Decides which service has a host and path. A host belongs to the stack that claimed it first, or to services without a stack. A record
/// can be out of date, so a claim counts only while its service has the route. Pure.
/// </summary>
/// <param name="findService">Finds a service by ID.</param>
/// <param name="findHost">Finds the record of a host.</param>
/// <param name="hosts">Lists the hosts that have a record.</param>
internal sealed class ClaimRules(
    RoutingSettings settings,
    Func<Teams> teams,
    Func<string, Service?> findService,
    Func<string, StoredHost?> findHost,
    Func<IEnumerable<string>> hosts)
{
    public const int MaxClaimsPerHost = 250;

    public RoutingSettings Settings => settings;

    private Teams Teams => field ??= teams();

    /// <param name="admitted">A service that counts as stored in this version.</param>
    public static ClaimRules Of(IStoreView view, Service? admitted = null) => new(
        StoredSettings.Of(view),
        () => Teams.Of(view),
        id => id == admitted?.Id ? admitted : view.Get<Service>(id),
        host => SharedKinds.Hosts.Find(view, host),
        () => SharedKinds.Hosts.Keys(view));

    /// <summary>Whether a service serves a claim of one of its routes.</summary>
    public bool Holds(Service service, Claim claim) => !CoversConsole(claim.Host) && HoldersOf(claim).FirstOrDefault()?.Id == service.Id;

    /// <summary>The services that have a host, the oldest first.</summary>
    public IEnumerable<Service> HoldersOf(string host) => Valid(host, findHost(host)).Select(static c => c.Service).Distinct();

    /// <summary>
    /// The services that have claimed a host and path. The first serves it, and the next takes over when it gives it up, or when a
    /// deployment stops it for a successor.
    /// </summary>
    public IEnumerable<Service> HoldersOf(Claim claim) =>
        Valid(claim.Host, findHost(claim.Host), c => Claim.Of(claim.Host, c) == claim).Select(static c => c.Service)
            .OrderBy(DeclaredRoutes.IsStoppedForSuccessor);

    /// <summary>The number of claims on a host.</summary>
    public int CountOf(string host) => Valid(host, findHost(host)).Count();

    /// <summary>Why a service cannot share a host; null if it can.</summary>
    /// <param name="isAuthorized">Whether the user who adds the route may operate a service; null if no user was checked.</param>
    public ClaimConflict? ConflictOf(Service service, string host, Func<Service, bool>? isAuthorized = null)
    {
        if (CoversConsole(host))
        {
            return new(Cause.Console, settings.ConsoleHost);
        }
        string stack = DeclaredRoutes.StackOf(service);
        if (findHost(host) is { } record && record.Stack == stack && record.Claims.Any(c => c.ServiceId == service.Id))
        {
            return null;
        }
        IEnumerable<ClaimConflict> conflicts =
            from other in AddedRoutes.Overlapping(host, hosts)
            from holder in HoldersOf(other)
            where holder.Id != service.Id
            let isOtherStack = DeclaredRoutes.StackOf(holder) != stack
            where isOtherStack || !(isAuthorized?.Invoke(holder) ?? Teams.Trusts(holder, service))
            select new ClaimConflict(isOtherStack ? Cause.OtherStack : Cause.OtherTeam, other, holder);
        return conflicts.FirstOrDefault();
    }

    /// <summary>Why a service does not serve a claim; null if it does, or will once its claim is recorded.</summary>
    public ClaimConflict? ConflictOf(Service service, Claim claim) =>
        ConflictOf(service, claim.Host) ?? HoldersOf(claim).FirstOrDefault() switch
        {
            null => CountOf(claim.Host) >= MaxClaimsPerHost ? new(Cause.TooManyClaims, claim.Host) : null,
            var first => first.Id == service.Id ? null : new(Cause.SamePath, claim.Host, first),
        };

    /// <summary>The record of a host without the claims that have ended, and with those of a service that may share it.</summary>
    /// <param name="service">Null to add no claims.</param>
    /// <param name="isAuthorized">As in <see cref="ConflictOf(Service, string, Func{Service, bool})"/>.</param>
    public StoredHost Settle(string host, Service? service, Func<Service, bool>? isAuthorized = null)
    {
        StoredHost? old = findHost(host);
        List<StoredClaim> claims = CoversConsole(host) ? [] : [.. Valid(host, old).Select(static c => c.Stored)];
        List<StoredClaim> added =
        [
            .. DeclaredRoutes.Of(service, settings).Select(static r => Claim.Of(r.Route)).Where(claim => claim.Host == host)
                .Select(c => new StoredClaim { ServiceId = service!.Id, Path = c.Path, Exact = c.IsExact, Condition = c.Condition })
                .Except(claims).Take(MaxClaimsPerHost - claims.Count),
        ];
        return added.Count > 0 && ConflictOf(service!, host, isAuthorized) is null
            ? new() { Stack = DeclaredRoutes.StackOf(service!), Claims = { claims, added } }
            : new() { Stack = old?.Stack ?? "", Claims = { claims } };
    }

    /// <summary>Stores a record if it has changed. One without claims is removed.</summary>
    public static void Put(WriteTransaction tx, string host, StoredHost record)
    {
        if (record.Claims.Count == 0)
        {
            SharedKinds.Hosts.Remove(tx, host);
        }
        else if (!record.Equals(SharedKinds.Hosts.Find(tx, host)))
        {
            SharedKinds.Hosts.Put(tx, host, record);
        }
    }

    // Browsers send the console's cookies to every port of its host, so a wildcard above it must not be served either.
    private bool CoversConsole(string host) => settings.ConsoleHost.Length > 0
        && (host == settings.ConsoleHost || host == AddedRoutes.WildcardAbove(settings.ConsoleHost));

    private IEnumerable<(StoredClaim Stored, Service Service)> Valid(
        string host, StoredHost? record, Func<StoredClaim, bool>? only = null) =>
        from stored in record?.Claims ?? []
        where only?.Invoke(stored) != false
        let service = findService(stored.ServiceId)
        where DeclaredRoutes.ClaimsOf(service, settings).Contains(Claim.Of(host, stored))
            && DeclaredRoutes.StackOf(service) == record!.Stack
        select (stored, service);
}
