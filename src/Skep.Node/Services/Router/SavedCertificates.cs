using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>
/// The certificates that a router has, which it keeps on disk so that it can restart without managers. A slow or full disk delays no
/// update. Thread-safe.
/// </summary>
/// <param name="unlockKey">Returns the key that locks this manager; null if it is not locked.</param>
internal sealed class SavedCertificates(CertificateFile file, Func<byte[]?> unlockKey, TimeProvider time, ILogger logger)
{
    /// <summary>The interval at which a failed write is repeated, and a change of the unlock key is noticed.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Channel<bool> _wake =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly Lock _gate = new();
    private readonly Dictionary<string, SiteCertificate> _byHost = new(StringComparer.Ordinal);
    private byte[]? _writtenWith;
    private bool _isDirty;
    private volatile string? _notLoaded, _notSaved;

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _byHost.Count;
            }
        }
    }

    public IEnumerable<string> Problems => new[] { _notLoaded, _notSaved }.OfType<string>();

    /// <summary>Reads the file. One that cannot be read is a problem until the leader has sent all certificates.</summary>
    public IReadOnlyList<SiteCertificate> Load()
    {
        _writtenWith = unlockKey();
        try
        {
            (IReadOnlyList<SiteCertificate> saved, _writtenWith) = file.Read(_writtenWith);
            foreach (SiteCertificate certificate in saved)
            {
                _byHost[certificate.Host] = certificate;
            }
            return saved;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            _notLoaded = $"cannot read {file.Path}: {e.Message}; HTTPS is unavailable until the managers have sent the certificates";
            RouterLog.Problem(logger, _notLoaded);
            return [];
        }
    }

    /// <summary>Applies an update, and returns what it has changed.</summary>
    public (List<SiteCertificate> Put, List<string> RemovedHosts) Apply(RouterUpdate update)
    {
        lock (_gate)
        {
            IEnumerable<string> gone =
                update.Complete ? _byHost.Keys.Except(update.Certificates.Select(static c => c.Host)) : update.RemovedHosts;
            List<string> removed = [.. gone.ToList().Where(_byHost.Remove)];
            List<SiteCertificate> put = [.. update.Certificates.Where(c => !c.Equals(_byHost.GetValueOrDefault(c.Host)))];
            put.ForEach(certificate => _byHost[certificate.Host] = certificate);
            if (put.Count + removed.Count > 0 || (update.Complete && _notLoaded is not null))
            {
                (_isDirty, _notLoaded) = (true, update.Complete ? null : _notLoaded);
                _wake.Writer.TryWrite(true);
            }
            return (put, removed);
        }
    }

    /// <summary>Saves changes until it is canceled, and then once more.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        await using ITimer checks = time.CreateTimer(_ => _wake.Writer.TryWrite(true), null, TimeSpan.Zero, CheckInterval);
        while (!ct.IsCancellationRequested)
        {
            await ((Task)_wake.Reader.ReadAsync(ct).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Save();
        }
        Save();
    }

    /// <summary>Writes the file if the certificates or the unlock key have changed. One caller at a time.</summary>
    public void Save()
    {
        byte[]? key = unlockKey();
        bool hasNewKey = !key.AsSpan().SequenceEqual(_writtenWith);
        SiteCertificate[] all;
        lock (_gate)
        {
            if (!_isDirty && !hasNewKey)
            {
                return;
            }
            (all, _isDirty) = ([.. _byHost.Values], false);
        }
        try
        {
            if (hasNewKey && _notSaved is not null)
            {
                // If the file cannot be replaced, it still must not stay readable without the new key.
                file.Delete();
            }
            file.Write(all, key);
            _writtenWith = key;
            if (Interlocked.Exchange(ref _notSaved, null) is not null)
            {
                RouterLog.Saved(logger);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            lock (_gate)
            {
                _isDirty = true;
            }
            if (_notSaved is null)
            {
                _notSaved = $"cannot update {file.Path}: {e.Message}; until that is fixed, a restart without managers loses the latest "
                    + "certificates";
                RouterLog.Problem(logger, _notSaved);
                Save();
            }
        }
    }
}
