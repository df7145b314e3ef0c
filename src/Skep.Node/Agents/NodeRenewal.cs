using Skep.Agent.Session;
using Skep.Identity;
using Skep.Identity.Joining;

namespace Skep.Node.Agents;

/// <summary>
/// Chooses how this node renews its certificate. A valid one authenticates the request. After it has expired, a manager signs a new one
/// itself, and a worker uses its join token.
/// </summary>
/// <param name="addressOf">The address at which this node reaches a manager.</param>
/// <param name="newClient">Creates a client that tries the addresses that a function returns.</param>
/// <param name="signOwn">Renews the expired certificate through this node's manager; false if that fails or there is none.</param>
internal sealed class NodeRenewal(
    NodeOptions options,
    NodeIdentitySource source,
    Remotes managers,
    Func<Identity.Files.KnownManager, string> addressOf,
    Func<Func<string?>, NodeCertificateClient> newClient,
    Func<bool> signOwn,
    TimeProvider time)
{
    // The clock may be corrected at any time.
    private static readonly TimeSpan ClockCheckInterval = TimeSpan.FromSeconds(10);

    private int _attempts = Random.Shared.Next(short.MaxValue);

    /// <summary>Gets a new certificate and uses it.</summary>
    /// <exception cref="JoinRefusedException">The renewal failed; the message explains the fix.</exception>
    public async Task<NodeIdentity> RenewAsync(CancellationToken ct)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (!source.Current.IsExpired(now) && !source.Current.IsPremature(now))
        {
            return await newClient(() => managers.Select() is { } manager ? addressOf(manager) : null).RenewAsync(source, ct);
        }

        return signOwn() ? source.Current : await newClient(NextManager).RenewExpiredAsync(source, options.JoinToken, ct);
    }

    /// <summary>Waits while the certificate is expired, because every connection with it would fail.</summary>
    public async Task UntilValidAsync(CancellationToken ct)
    {
        while (source.Current is var identity && identity.IsExpired(time.GetUtcNow()))
        {
            using var round = CancellationTokenSource.CreateLinkedTokenSource(ct);
            await Task.WhenAny(source.NextAsync(identity, round.Token), Task.Delay(ClockCheckInterval, time, round.Token));
            await round.CancelAsync();
            ct.ThrowIfCancellationRequested();
        }
    }

    // Round robin, because without a session it is unknown which managers are up. After months, --join-addr may be the only valid address.
    private string? NextManager()
    {
        string[] addresses = [.. managers.All.Select(addressOf).Append(options.JoinAddress).OfType<string>().Distinct()];
        return addresses.Length == 0 ? null : addresses[_attempts++ % addresses.Length];
    }
}
