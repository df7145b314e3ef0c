using Skep.Registries;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Registries;

/// <summary>Pins tags with the cluster's logins. Managers contact no registry for which an administrator has not stored one.</summary>
internal sealed class RegistryPin(ClusterStore store, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>The image with its digest; null if the cluster has no login for its registry.</summary>
    /// <exception cref="Grpc.Core.RpcException">
    /// NOT_FOUND: the registry did not return a digest, so the client tries its own login.
    /// </exception>
    public async Task<string?> PinAsync(string text, CancellationToken ct)
    {
        if (!ImageReference.TryParse(text, out ImageReference? image) || image.Digest is not null
            || store.Read(view => StoredLogins.For(view, image)) is not { } login)
        {
            return null;
        }
        using var timer = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timer.Token);
        try
        {
            return $"{text}{(image.Tag is null ? ":latest" : "")}@{await RegistryClient.DigestAsync(image, login, either.Token)}";
        }
        catch (RegistryException e)
        {
            throw Refusal.NotFound(e.IsDenied
                ? $"{image.Domain} does not have it, or denies access with the cluster's login (swarmctl registry login)"
                : e.Message);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw Refusal.NotFound($"{image.Domain} did not respond to the manager within {Timeout.TotalSeconds} s");
        }
    }
}
