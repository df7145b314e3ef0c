using Skep.Identity.Certificates;

namespace Skep.Identity;

/// <summary>
/// Holds the node's current identity. Renewals and changes of the root replace it, and later TLS handshakes use the new one; open
/// connections stay as they are.
/// </summary>
public sealed class NodeIdentitySource(NodeIdentity initial)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource _changed = NewSignal();
    private volatile NodeIdentity _current = initial ?? throw new ArgumentNullException(nameof(initial));

    public NodeIdentity Current => _current;

    public void Replace(NodeIdentity next)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            _current = next;
            changed = _changed;
            _changed = NewSignal();
        }

        changed.SetResult();
    }

    /// <summary>Replaces the root; the certificate stays the same.</summary>
    /// <exception cref="CertificateException">That root has not issued the certificate.</exception>
    public void ReplaceRoot(RootCa root, DateTimeOffset now) => Replace(Current.WithRoot(root, now));

    /// <summary>Waits until the identity differs from <paramref name="known"/>, and returns it.</summary>
    public async Task<NodeIdentity> NextAsync(NodeIdentity known, CancellationToken ct)
    {
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (!ReferenceEquals(_current, known))
                {
                    return _current;
                }

                changed = _changed.Task;
            }

            await changed.WaitAsync(ct);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
