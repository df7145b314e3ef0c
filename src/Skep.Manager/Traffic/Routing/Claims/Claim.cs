using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>What a route claims. Only one service can serve it.</summary>
/// <param name="Condition">A digest of what else a request must match; empty if nothing.</param>
internal readonly record struct Claim(string Host, string Path, bool IsExact, string Condition)
{
    public static Claim Of(HttpRoute route) => new(
        route.Host,
        route.Path,
        route.PathMatch == HttpRoute.Types.PathMatch.Exact,
        route.Condition is null ? "" : Convert.ToHexStringLower(SHA256.HashData(route.Condition.ToByteArray()), 0, 8));

    public static Claim Of(string host, StoredClaim stored) => new(host, stored.Path, stored.Exact, stored.Condition);

    /// <summary>A host as messages name it.</summary>
    public static string NameOf(string host) => host.Length == 0 ? "*" : host;

    public override string ToString() => NameOf(Host) + (Path == "/" ? "" : UserText.Short(Path));
}

/// <summary>Why a service cannot have a claim.</summary>
/// <param name="Host">The host that is in the way: that of the claim, a wildcard above it, or a host below it.</param>
/// <param name="Holder">The service that has it; null if the cause is not a service.</param>
internal sealed record ClaimConflict(ClaimConflict.Cause Kind, string Host, Service? Holder = null)
{
    internal enum Cause
    {
        Console,
        OtherStack,
        OtherTeam,
        SamePath,
        TooManyClaims,
    }

    /// <summary>The cause and the fix.</summary>
    /// <param name="isVisible">Whether the text may name a service, its stack and its other hosts.</param>
    public string Describe(Claim wanted, Func<Service, bool> isVisible)
    {
        bool isNamed = Holder is not null && isVisible(Holder);
        string holder = !isNamed ? "another service"
            : $"service {Holder!.Spec.Annotations.Name}"
                + (Kind != Cause.OtherStack ? ""
                    : DeclaredRoutes.StackOf(Holder) is { Length: > 0 } stack ? $" of stack {UserText.Short(stack)}"
                    : ", which has no stack");
        string subject = Host == wanted.Host ? $"host {Claim.NameOf(Host)} belongs to"
            : isNamed || Holder is null ? $"host {wanted.Host} overlaps {Host}, which belongs to"
            : $"host {wanted.Host} overlaps a host of";
        return Kind switch
        {
            Cause.Console => $"{subject} the console: use another host, or change the console's host",
            Cause.OtherStack => $"{subject} {holder}, and only services of one stack can share a host: use another host, or remove that "
                + "service's route first",
            Cause.OtherTeam => $"{subject} {holder}, and not all users who can change this service can change that one: use another "
                + "host, or have a user who can change both add the route with --route",
            Cause.SamePath => $"{holder} has the same host and path: use another path, or remove that service's route first",
            _ => $"host {Claim.NameOf(Host)} has the maximum of {ClaimRules.MaxClaimsPerHost} paths: use another host",
        };
    }
}
