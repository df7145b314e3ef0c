using Skep.Registries;
using Skep.Specs;
using Skep.Store;

namespace Skep.Manager.Registries;

/// <summary>Pins tags with the cluster's logins. Managers contact no registry for which an administrator has not stored one.</summary>
internal sealed class RegistryPin(ClusterStore store, TimeProvider time)
{
    /// <summary>Shorter than the time for which swarmctl waits, so that it gets the reason.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    /// <summary>The image with its digest; null if the cluster has no login for its registry.</summary>
    /// <exception cref="Grpc.Core.RpcException">The registry did not return a digest.</exception>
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
            throw Refusal.Precondition(e.IsDenied
                ? $"{image.Domain} does not have it, or denies access with the cluster's login (swarmctl registry login)"
                : e.Message);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw Refusal.Precondition($"{image.Domain} did not respond to the manager within {Timeout.TotalSeconds} s");
        }
    }
}
