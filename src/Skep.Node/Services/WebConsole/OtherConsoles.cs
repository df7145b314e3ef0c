using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.Store.Members;

namespace Skep.Node.Services.WebConsole;

/// <summary>Finds the consoles of the other managers. Each node publishes its URL in an engine label.</summary>
internal sealed class OtherConsoles(ClusterStore store, Func<MembersView> members, TimeProvider time)
{
    public const string Label = "skep.console";

    // Cached: finding them scans all nodes, and any request may need them.
    private static readonly TimeSpan Freshness = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private (long At, string[] Urls)? _found;

    /// <summary>A URL in the form of a browser's header <c>Origin</c>; null if it has more than scheme, host and port.</summary>
    public static string? OriginOf(string? url) => Uri.TryCreate(url, UriKind.Absolute, out Uri? uri)
        && uri is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" }
            ? new UriBuilder(uri) { Host = uri.IdnHost }.Uri.GetLeftPart(UriPartial.Authority)
            : null;

    public IReadOnlyList<string> Urls()
    {
        lock (_gate)
        {
            if (_found is not { } found || time.GetElapsedTime(found.At) >= Freshness)
            {
                MembersView managers = members();
                _found = found = (time.GetTimestamp(), store.Read(view => Find(view, managers)));
            }
            return found.Urls;
        }
    }

    // Pages send their token to these URLs, so ignore those of workers, and loopback URLs of other machines.
    private static string[] Find(IStoreView view, MembersView managers) =>
    [
        .. from node in view.List<Docker.Swarmkit.V1.Node>()
           where node.Role == NodeRole.Manager
           let member = managers.OfNode(node.Id)
           let url = OriginOf(node.Description?.Engine?.Labels.GetValueOrDefault(Label))
           where member is not null && member.Id != managers.SelfId && url is not null
           where !new Uri(url).IsLoopback || HostOf(member) == HostOf(managers.Find(managers.SelfId))
           orderby url
           select url,
    ];

    private static string? HostOf(ClusterMember? member) => member?.Address[..Math.Max(0, member.Address.LastIndexOf(':'))];
}
