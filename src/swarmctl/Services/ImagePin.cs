using System.Diagnostics.CodeAnalysis;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Registries;
using Skep.Specs;
using Skep.Specs.Flags;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Images;
using Swarmctl.Registries;
using Swarmctl.Sketches;

namespace Swarmctl.Services;

/// <summary>Pins the tag of an image to its digest, so that all tasks of a service run the same build.</summary>
/// <param name="skipFlag">The command's flag that skips the lookup.</param>
internal sealed class ImagePin(Session s, string skipFlag)
{
    /// <summary>The environment variable that makes skipping the lookup the default.</summary>
    public const string NoResolveVariable = "SWARM_NO_RESOLVE_IMAGE";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private const int MaxConcurrentLookups = 8;

    // Services share images, and a change may have to be sent again: each registry and credential helper is queried once.
    private readonly Dictionary<(string Repository, string Tag), Task<string>> _digests = [];
    private readonly Dictionary<string, Task<(RegistryLogin? Login, string WhyNone)>> _logins = [];

    public static bool SkipsByDefault(Session s) => s.Around.Variable(NoResolveVariable) is not (null or "" or "0" or "false");

    /// <summary>Whether an image has the repository and the tag of another.</summary>
    public static bool HasTagOf([NotNullWhen(true)] string? present, ImageReference image) =>
        ImageReference.TryParse(present, out ImageReference? other) && other is not { Tag: null, Digest: not null }
        && (KeyOf(other) == KeyOf(image)
            || (ClusterImage.Of(present) is { } own && own with { Digest = image.Digest } == ClusterImage.Named(image.ToString())));

    /// <summary>Pins the image if the flags of a service command have set it.</summary>
    /// <param name="spec">The spec with the flags applied.</param>
    /// <param name="present">The image that the service has before the change; null for a new service.</param>
    public Task ApplyAsync(GivenFlags flags, ServiceSpec spec, string? present, CancellationToken ct) =>
        spec.Task?.Container is null || !flags.Has(ServiceFlags.Image) || flags.Switch(ServiceFlags.NoResolveImage, SkipsByDefault(s))
            ? Task.CompletedTask
            : ApplyAsync([(spec, present)], ct);

    /// <summary>Adds the digest to each image that has none, from the cluster or else its registry. If there is none, it warns.</summary>
    public async Task ApplyAsync(IReadOnlyList<(ServiceSpec Spec, string? Present)> services, CancellationToken ct)
    {
        string?[] resolved = new string?[services.Count];
        await Parallel.ForAsync(
            0,
            services.Count,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentLookups, CancellationToken = ct },
            async (i, _) => resolved[i] = await ResolveInClusterAsync(services[i].Spec, ct));
        List<(ContainerSpec Container, string? Present, ImageReference Image)> open = [];
        foreach (((ServiceSpec spec, string? present), string? reference) in services.Zip(resolved))
        {
            ContainerSpec container = spec.Task.Container;
            container.Image = reference ?? container.Image;

            // No registry has an image of the cluster. If it is missing, the manager refuses the spec.
            if (ImageReference.TryParse(container.Image, out ImageReference? image) && image.Digest is null
                && !ClusterImage.Is(container.Image))
            {
                open.Add((container, present, image));
            }
        }
        await StartLookupsAsync(open.Select(static x => x.Image), ct);
        foreach ((ContainerSpec container, string? present, ImageReference image) in open)
        {
            string tagged = image.Tag is null ? container.Image + ":latest" : container.Image;
            try
            {
                container.Image = $"{tagged}@{await _digests[KeyOf(image)]}";
            }
            catch (RegistryException e)
            {
                string problem = $"cannot resolve {tagged} to a digest: {KeyText.Printable(e.Message)}";
                if (HasTagOf(present, image) && ImageReference.Parse(present).Digest is not null)
                {
                    // Dropping the digest would replace all tasks while their registry is not available.
                    container.Image = present;
                    s.Around.Warn($"{problem}. The service keeps its current digest; {skipFlag} {EffectOnDigest}");
                    continue;
                }
                s.Around.Warn(
                    $"{problem}. Each node resolves the tag itself, so nodes may run different builds; {skipFlag} skips the lookup");
            }
        }
    }

    private string EffectOnDigest => skipFlag == ServiceFlags.NoResolveImage.Name ? "removes it" : "skips the lookup";

    private static (string, string) KeyOf(ImageReference image) => (image.Repository, image.Tag ?? "latest");

    // Null if the cluster neither has the image nor gets a digest from its registry. Any other failure ends the command, because a
    // registry's image of the same name may be someone else's.
    private async Task<string?> ResolveInClusterAsync(ServiceSpec spec, CancellationToken ct)
    {
        if (!ImageReference.TryParse(spec.Task.Container.Image, out ImageReference? image) || image.Digest is not null)
        {
            return null;
        }
        var request = new ResolveImageRequest
        {
            Image = spec.Task.Container.Image,
            Labels = { spec.Annotations.Labels },
            RegistryAuth = spec.Task.Container.PullOptions?.RegistryAuth ?? "",
        };
        using var timer = new CancellationTokenSource(ImageCalls.Timeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            var client = new ClusterImages.ClusterImagesClient(s.Connection.Invoker);
            return (await client.ResolveAsync(request, cancellationToken: either.Token)).Reference;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.Unimplemented or StatusCode.PermissionDenied)
        {
            return null;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw ImageCalls.Stalled(ImageCalls.Timeout);
        }
    }

    private async Task StartLookupsAsync(IEnumerable<ImageReference> images, CancellationToken ct)
    {
        Dictionary<Task<string>, string> running = [];
        Dictionary<string, Task<string>> timedOut = [];
        foreach (ImageReference image in images.Where(image => !_digests.ContainsKey(KeyOf(image))))
        {
            if (running.Count == MaxConcurrentLookups)
            {
                Task<string> ended = await Task.WhenAny(running.Keys);
                running.Remove(ended, out string? domain);
                if (ended.Exception?.InnerException?.InnerException is OperationCanceledException)
                {
                    timedOut[domain!] = ended;
                }
            }

            // A registry that hangs costs one timeout, however many images it has.
            if (!timedOut.TryGetValue(image.Domain, out Task<string>? digest))
            {
                running[digest = ResolveAsync(image, ct)] = image.Domain;
            }
            _digests[KeyOf(image)] = digest;
        }
    }

    private async Task<string> ResolveAsync(ImageReference image, CancellationToken ct)
    {
        if (!_logins.TryGetValue(image.Domain, out Task<(RegistryLogin?, string)>? found))
        {
            _logins[image.Domain] = found = FindLoginAsync(image.Domain, ct);
        }
        (RegistryLogin? login, string withoutLogin) = await found;
        using var timer = new CancellationTokenSource(Timeout, s.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return await RegistryClient.DigestAsync(image, login, either.Token);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new RegistryException($"{image.Domain} did not respond within {Timeout.TotalSeconds} s", e);
        }
        catch (RegistryException e) when (withoutLogin.Length > 0)
        {
            throw new RegistryException(e.Message + withoutLogin, e);
        }
    }

    private async Task<(RegistryLogin?, string)> FindLoginAsync(string domain, CancellationToken ct)
    {
        try
        {
            using var timer = new CancellationTokenSource(Timeout, s.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
            return (await DockerLogins.Read(s.Around).FindAsync(domain, either.Token), "");
        }
        catch (Exception e) when (e is UserException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // A public image needs none.
            return (null, $" (no login was sent: {(e is UserException ? e.Message : "the credential helper timed out")})");
        }
    }
}
