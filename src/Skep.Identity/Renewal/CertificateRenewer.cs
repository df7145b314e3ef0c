using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Identity.Joining;
using Skep.Linux;

namespace Skep.Identity.Renewal;

/// <summary>
/// Renews a node's certificate: at a random point of its validity, when a manager requests it, and when the node's role has changed,
/// because the certificate contains the role.
/// </summary>
/// <param name="source">The node's identity.</param>
/// <param name="renew">Gets a new certificate and uses it, like <see cref="NodeCertificateClient.RenewAsync"/>.</param>
/// <param name="random">A seeded generator, which chooses the points.</param>
public sealed class CertificateRenewer(
    NodeIdentitySource source,
    Func<CancellationToken, Task<NodeIdentity>> renew,
    TimeProvider time,
    Random random,
    ILogger<CertificateRenewer> logger)
{
    private static readonly TimeSpan MinRetry = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxRetry = TimeSpan.FromHours(1);

    // Timers stop while a machine is suspended, so the clock is read again this often.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly Channel<bool> _wanted = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    // -1 accepts any role.
    private int _expectedRole = -1;

    /// <summary>Renews the certificate now, for example because a manager has set its state to ROTATE.</summary>
    public void RenewNow() => _wanted.Writer.TryWrite(true);

    /// <summary>Renews the certificate until it contains this role; does nothing if it already does.</summary>
    public void ExpectRole(NodeRole role)
    {
        Volatile.Write(ref _expectedRole, (int)role);
        if (source.Current.Role != role)
        {
            RenewNow();
        }
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        int failures = 0;
        while (true)
        {
            X509Certificate2 certificate = source.Current.Certificate;
            await WaitAsync(
                failures > 0 ? RetryDelay(failures)
                    : source.Current.IsPremature(time.GetUtcNow()) ? TimeSpan.Zero
                    : RenewalSchedule.Delay(
                        certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime(), time.GetUtcNow(), random),
                ct);
            failures = await TryAsync(failures, ct) ? 0 : failures + 1;
        }
    }

    private async Task<bool> TryAsync(int failures, CancellationToken ct)
    {
        string reason;
        try
        {
            NodeIdentity identity = await renew(ct);
            int expected = Volatile.Read(ref _expectedRole);
            if (expected < 0 || (int)identity.Role == expected)
            {
                return true;
            }

            reason = $"the new certificate has the role {identity.Role}, expected {(NodeRole)expected}";
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            reason = e.Message;
        }

        JoinLog.RenewalFailed(logger, reason, RetryDelay(failures + 1).TotalMilliseconds);
        return false;
    }

    private async Task WaitAsync(TimeSpan delay, CancellationToken ct)
    {
        DateTimeOffset due = time.GetUtcNow() + delay;
        while (due - time.GetUtcNow() is { Ticks: > 0 } left)
        {
            using var waiting = CancellationTokenSource.CreateLinkedTokenSource(ct);
            var timer = Task.Delay(left < MaxWait ? left : MaxWait, time, waiting.Token);
            Task<bool> wanted = _wanted.Reader.WaitToReadAsync(waiting.Token).AsTask();
            Task first = await Task.WhenAny(timer, wanted);
            await waiting.CancelAsync();
            ct.ThrowIfCancellationRequested();

            // After the clock was set back, the due time is far away, and the certificate may not be valid yet.
            if (first == wanted || (delay > MaxRetry && source.Current.IsPremature(time.GetUtcNow())))
            {
                break;
            }
        }

        _wanted.Reader.TryRead(out _);
    }

    /// <summary>5, 10, 20 s … 1 h.</summary>
    private static TimeSpan RetryDelay(int failures) => Backoff.After(failures, MinRetry, MaxRetry);
}
