using System.Diagnostics.CodeAnalysis;
using Docker.Swarmkit.V1;
using Skep.Registries;
using Skep.Specs;
using Skep.Specs.Flags;
using Swarmctl.Connection;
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
        && KeyOf(other) == KeyOf(image);

    /// <summary>Pins the image if the flags of a service command have set it.</summary>
    /// <param name="container">The spec with the flags applied; null for a process.</param>
    /// <param name="present">The image that the service has before the change; null for a new service.</param>
    public Task ApplyAsync(GivenFlags flags, ContainerSpec? container, string? present, CancellationToken ct) =>
        container is null || !flags.Has(ServiceFlags.Image) || flags.Switch(ServiceFlags.NoResolveImage, SkipsByDefault(s))
            ? Task.CompletedTask
            : ApplyAsync([(container, present)], ct);

    /// <summary>Adds the digest to each image that has none. If the registry does not return one, warns instead.</summary>
    public async Task ApplyAsync(IEnumerable<(ContainerSpec Container, string? Present)> services, CancellationToken ct)
    {
        List<(ContainerSpec Container, string? Present, ImageReference Image)> open = [];
        foreach ((ContainerSpec container, string? present) in services)
        {
            if (ImageReference.TryParse(container.Image, out ImageReference? image) && image.Digest is null)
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
