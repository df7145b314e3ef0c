using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>Reads from the store what routers get.</summary>
/// <param name="MayChange">Whether a change of the store can change the certificates or the challenges.</param>
public sealed record SiteSource(
    Func<IStoreLists, IReadOnlyList<SiteCertificate>> Certificates,
    Func<IStoreLists, IReadOnlyList<AcmeChallenge>> Challenges,
    Func<StoreChange, bool> MayChange);
