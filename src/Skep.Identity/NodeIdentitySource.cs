using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Skep.Identity.Certificates;

namespace Skep.Identity;

/// <summary>
/// Holds the node's current identity. Renewals and changes of the root replace it, and later TLS handshakes use the new one; open
/// connections stay as they are, unless they are watched.
/// </summary>
public sealed class NodeIdentitySource(NodeIdentity initial)
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<PeerWatch, byte> _peers = [];
    private TaskCompletionSource _changed = NewSignal();
    private volatile NodeIdentity _current = initial ?? throw new ArgumentNullException(nameof(initial));

    public NodeIdentity Current => _current;

    public void Replace(NodeIdentity next)
    {
        TaskCompletionSource changed;
        bool isNewRoot;
        lock (_gate)
        {
            isNewRoot = !_current.Root.Digest.AsSpan().SequenceEqual(next.Root.Digest);
            _current = next;
            changed = _changed;
            _changed = NewSignal();
        }

        changed.SetResult();
        foreach (PeerWatch peer in isNewRoot ? _peers.Keys : [])
        {
            peer.CloseUnlessIssuedBy(next.Root);
        }
    }

    /// <summary>Closes a connection when the root that has authenticated its peer is replaced. Dispose the result when it ends.</summary>
    public IDisposable WatchPeer(X509Certificate2 certificate, Action close)
    {
        var peer = new PeerWatch(_peers, certificate.RawData, close);
        _peers[peer] = 0;
        return peer;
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

    // It keeps a copy, because the connection disposes its certificate.
    private sealed class PeerWatch(ConcurrentDictionary<PeerWatch, byte> all, byte[] certificate, Action close) : IDisposable
    {
        public void CloseUnlessIssuedBy(RootCa root)
        {
            using X509Certificate2 shown = X509CertificateLoader.LoadCertificate(certificate);
            if (!TrustedChain.IsIssuedDirectly(shown, root))
            {
                close();
            }
        }

        public void Dispose() => all.TryRemove(this, out _);
    }
}
