using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Connections;
using Skep.Manager.Orchestration;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Registries;

/// <summary>Pins tags through a node's engine, which has the settings for insecure registries, mirrors, proxies and private CAs.</summary>
internal sealed class EnginePin(ClusterStore store, NodeRequests nodes, TimeProvider time)
{
    private const int MaxNodesAsked = 2;
    private const int MaxSilentRegistries = 1_000;

    // Longer than the agent waits for its engine.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    // A registry that hangs costs a stack one timeout, however many images it has.
    private static readonly TimeSpan SilenceMemory = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, long> _silentSince = new(StringComparer.Ordinal);

    /// <param name="registryAuth">The service's own login; empty if it has none.</param>
    /// <returns>The image with its digest, or else why there is none. Both are null if no engine can be asked.</returns>
    public async Task<(string? Pinned, string? Failure)> PinAsync(string text, string registryAuth, CancellationToken ct)
    {
        if (!ImageReference.TryParse(text, out ImageReference? image) || image.Digest is not null || ClusterImage.Is(text))
        {
            return default;
        }
        if (_silentSince.TryGetValue(image.Domain, out long since) && time.GetElapsedTime(since) < SilenceMemory)
        {
            return (null, $"{image.Domain} did not respond to the cluster's engine");
        }
        string tagged = image.Tag is null ? $"{text}:latest" : text;
        string? failure = null;
        foreach (Node node in store.Read(ChooseNodes))
        {
            var request = new PullImageRequest { Image = tagged, RegistryAuth = LoginFor(node, image, registryAuth) };
            (ConnectionEnd? end, string noResponse) = await nodes.SendAsync(node, new() { ResolveImage = request }, Timeout, ct);
            if (ImageReference.TryParse($"{tagged}@{end?.Digest}", out _))
            {
                return ($"{tagged}@{end!.Digest}", null);
            }
            failure = $"node {NodeNames.Of(node)}: {(end is null ? noResponse : UserText.Quote(end.Error))}";
            if (end is { IsTimeout: true })
            {
                NoteSilent(image.Domain);
            }
            if (end is not null)
            {
                break;
            }
        }
        return (null, failure);
    }

    private static List<Node> ChooseNodes(IStoreView view) =>
    [
        .. view.List<Node>()
            .Where(static n => n.Supports(Feature.ImageLookups) && NodeTraits.HasEngine(n.Description) && !TaskFacts.IsUnreachable(n))
            .OrderByDescending(static node => node.Role == NodeRole.Manager)
            .ThenBy(static node => node.Id, StringComparer.Ordinal)
            .Take(MaxNodesAsked),
    ];

    // A worker gets a login only with a task that needs it.
    private string LoginFor(Node node, ImageReference image, string registryAuth)
    {
        if (node.Role != NodeRole.Manager)
        {
            return "";
        }
        return registryAuth.Length > 0 ? registryAuth : store.Read(view => StoredLogins.For(view, image))?.ToEngineHeader() ?? "";
    }

    private void NoteSilent(string domain)
    {
        if (_silentSince.Count >= MaxSilentRegistries)
        {
            _silentSince.Clear();
        }
        _silentSince[domain] = time.GetTimestamp();
    }
}
