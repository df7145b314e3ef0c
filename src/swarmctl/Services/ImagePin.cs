using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Flags;
using Swarmctl.Connection;
using Swarmctl.Registries;
using Swarmctl.Sketches;

namespace Swarmctl.Services;

/// <summary>Pins the tag of <c>--image</c> to its digest, so that all tasks of a service run the same build.</summary>
internal sealed class ImagePin(Session s, GivenFlags flags)
{
    /// <summary>The environment variable that makes <c>--no-resolve-image</c> the default.</summary>
    public const string NoResolveVariable = "SWARM_NO_RESOLVE_IMAGE";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    // A change may have to be sent again; the registry is queried once.
    private Task<string>? _digest;

    /// <summary>Adds the digest to the image if this command has set it. If the registry does not return one, warns instead.</summary>
    /// <param name="container">The spec with the flags applied; null for a process.</param>
    /// <param name="present">The image that the service has before the change; null for a new service.</param>
    /// <param name="ct">Cancels the command.</param>
    public async Task ApplyAsync(ContainerSpec? container, string? present, CancellationToken ct)
    {
        bool skipsByDefault = s.Around.Variable(NoResolveVariable) is not (null or "" or "0" or "false");
        if (!flags.Has(ServiceFlags.Image) || flags.Switch(ServiceFlags.NoResolveImage, skipsByDefault)
            || !ImageReference.TryParse(container?.Image, out ImageReference? image) || image.Digest is not null)
        {
            return;
        }
        string tagged = image.Tag is null ? container!.Image + ":latest" : container!.Image;
        try
        {
            container.Image = $"{tagged}@{await (_digest ??= ResolveAsync(image, ct))}";
        }
        catch (RegistryException e)
        {
            string problem = $"cannot resolve {tagged} to a digest: {KeyText.Printable(e.Message)}";
            if (ImageReference.TryParse(present, out ImageReference? pinned) && pinned.Digest is not null
                && (pinned.Repository, pinned.Tag) == (image.Repository, image.Tag ?? "latest"))
            {
                // Dropping the digest would replace all tasks while their registry is not available.
                container.Image = present;
                s.Around.Warn($"{problem}. The service keeps its current digest; --no-resolve-image removes it");
                return;
            }
            s.Around.Warn(
                $"{problem}. Each node resolves the tag itself, so nodes may run different builds; --no-resolve-image skips the lookup");
        }
    }

    private async Task<string> ResolveAsync(ImageReference image, CancellationToken ct)
    {
        RegistryLogin? login = null;
        string withoutLogin = "";
        try
        {
            using var loginTimer = new CancellationTokenSource(Timeout, s.Time);
            using var loginLimit = CancellationTokenSource.CreateLinkedTokenSource(ct, loginTimer.Token);
            login = await DockerLogins.Read(s.Around).FindAsync(image.Domain, loginLimit.Token);
        }
        catch (Exception e) when (e is UserException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // A public image needs none.
            withoutLogin = $" (no login was sent: {(e is UserException ? e.Message : "the credential helper timed out")})";
        }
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
}
