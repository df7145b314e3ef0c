using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Linux;

namespace Skep.Identity.Keys;

/// <summary>The content of the key file.</summary>
/// <param name="PrivateKeyPem">The node's private key, as unencrypted PKCS#8 PEM.</param>
/// <param name="DataKeys">The keys of the log.</param>
public sealed record NodeKey(byte[] PrivateKeyPem, DataKeys DataKeys);

/// <summary>
/// Reads and writes the node's certificate and key: <c>swarm-node.crt</c> and <c>swarm-node.key</c>. The key file is PKCS#8 PEM with
/// headers for <c>kek-version</c> and the encrypted data keys. Only this class writes the two files.
/// </summary>
/// <remarks>
/// A new certificate is first written beside the old one. Then the key is replaced, and then the certificate is renamed. So after a crash
/// the certificate for the key always exists, under one of the two names.
/// </remarks>
public sealed class NodeKeyFile
{
    private const string VersionHeader = "kek-version";
    private const string PlainLabel = "PRIVATE KEY";
    private const string EncryptedLabel = "ENCRYPTED PRIVATE KEY";
    private const int MaxSizeBytes = 1 << 20;
    private static readonly PbeParameters Encryption = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 2048);

    private readonly Lock _gate = new();
    private readonly StateDirectory _state;
    private readonly TimeProvider _time;
    private KeyEncryptionKey _kek;
    private TaskCompletionSource _rewrapped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Sets the names of the files, without reading them.</summary>
    /// <param name="time">Provides the time for encrypted keys.</param>
    /// <param name="unlockKey">The key for a locked manager; null if it is not locked.</param>
    public NodeKeyFile(StateDirectory state, TimeProvider time, byte[]? unlockKey = null)
    {
        (_state, _time) = (state, time);
        _kek = new KeyEncryptionKey(unlockKey, 0);
    }

    public bool Exists => File.Exists(_state.NodeKey);

    /// <summary>Whether the key file is locked, and the unlock key is missing or wrong.</summary>
    /// <exception cref="CertificateException">The file is not a key.</exception>
    public bool IsLocked
    {
        get
        {
            try
            {
                _ = Exists ? Read() : null;
                return false;
            }
            catch (KeyLockedException)
            {
                return true;
            }
        }
    }

    /// <summary>Completes when the keys are encrypted with another unlock key, or with none. A new task replaces it then.</summary>
    public Task Rewrapped => Volatile.Read(ref _rewrapped).Task;

    /// <summary>The current unlock key; its version is known after <see cref="Read"/>.</summary>
    public KeyEncryptionKey KeyEncryptionKey
    {
        get
        {
            lock (_gate)
            {
                return _kek;
            }
        }
    }

    private string CertificateBeside => Path.Combine(_state.CertificatesDirectory, ".swarm-node.crt");

    /// <summary>Reads the key and its headers.</summary>
    /// <exception cref="KeyLockedException">The key is locked, and the unlock key is missing or wrong.</exception>
    /// <exception cref="CertificateException">The file is not a key.</exception>
    /// <exception cref="FileNotFoundException">The file does not exist.</exception>
    public NodeKey Read()
    {
        lock (_gate)
        {
            return ReadKey();
        }
    }

    /// <summary>Reads the certificate that belongs to the key, and completes an interrupted write.</summary>
    /// <exception cref="CertificateException">No certificate on disk belongs to the key.</exception>
    public byte[] ReadCertificate()
    {
        lock (_gate)
        {
            byte[] keyPem = ReadKey().PrivateKeyPem;
            if (BelongsTo(_state.NodeCertificate, keyPem) is { } current)
            {
                return current;
            }

            if (BelongsTo(CertificateBeside, keyPem) is not { } written)
            {
                throw new CertificateException(
                    $"{_state.NodeCertificate} is not the certificate of {_state.NodeKey}; remove "
                    + $"{_state.CertificatesDirectory} and join again");
            }

            File.Move(CertificateBeside, _state.NodeCertificate, overwrite: true);
            WholeFile.SyncDirectory(_state.CertificatesDirectory);
            return written;
        }
    }

    /// <summary>Replaces certificate and key; the data keys stay the same.</summary>
    public void Write(ReadOnlySpan<byte> certificatePem, ReadOnlySpan<byte> privateKeyPem)
    {
        lock (_gate)
        {
            DataKeys dataKeys = Exists ? ReadKey().DataKeys : DataKeys.None;
            _state.Create();
            WholeFile.Write(CertificateBeside, certificatePem, WholeFile.Public);
            WriteKey(new NodeKey(privateKeyPem.ToArray(), dataKeys), _kek);
            File.Move(CertificateBeside, _state.NodeCertificate, overwrite: true);
            WholeFile.SyncDirectory(_state.CertificatesDirectory);
        }
    }

    /// <summary>Replaces the data keys; certificate and key stay the same.</summary>
    public void WriteDataKeys(DataKeys dataKeys)
    {
        lock (_gate)
        {
            WriteKey(ReadKey() with { DataKeys = dataKeys }, _kek);
        }
    }

    /// <summary>Changes the data keys; certificate and key stay the same.</summary>
    /// <param name="change">Returns its argument if nothing needs to be written.</param>
    /// <returns>The data keys in the file after the change.</returns>
    public DataKeys ChangeDataKeys(Func<DataKeys, DataKeys> change)
    {
        lock (_gate)
        {
            NodeKey content = ReadKey();
            DataKeys next = change(content.DataKeys);
            if (!ReferenceEquals(next, content.DataKeys))
            {
                WriteKey(content with { DataKeys = next }, _kek);
            }

            return next;
        }
    }

    /// <summary>Removes what only managers have: the lock and the data keys.</summary>
    /// <returns>Whether the file was changed.</returns>
    public bool ForgetManager()
    {
        lock (_gate)
        {
            NodeKey content = ReadKey();
            if (!_kek.Locks && content.DataKeys == DataKeys.None)
            {
                return false;
            }

            // The version is removed, too: if the node becomes a manager again, it follows the cluster object from the beginning.
            WriteKey(content with { DataKeys = DataKeys.None }, KeyEncryptionKey.None);
            return true;
        }
    }

    /// <summary>
    /// Encrypts the keys with another unlock key, or with none. With a new key, it also marks the data keys for a change, because the
    /// current one was readable on disk, or with an unlock key that is no longer valid.
    /// </summary>
    /// <returns>Whether the file was changed; false for an older version or the same key.</returns>
    /// <exception cref="InvalidOperationException">The version is the same, but the key is different.</exception>
    public bool Rewrap(KeyEncryptionKey next)
    {
        lock (_gate)
        {
            NodeKey content = ReadKey();
            bool same = CryptographicOperations.FixedTimeEquals(_kek.Key ?? [], next.Key ?? []);
            if (next.Version == _kek.Version && !same)
            {
                throw new InvalidOperationException(
                    $"two different unlock keys have the same version {next.Version}; the newer one must have a higher version");
            }

            if (next.Version < _kek.Version || same)
            {
                return false;
            }

            DataKeys keys = content.DataKeys;
            WriteKey(
                content with { DataKeys = keys with { NeedsRotation = keys.Current is not null && (keys.NeedsRotation || next.Locks) } },
                next);
        }

        Interlocked.Exchange(ref _rewrapped, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        return true;
    }

    private NodeKey ReadKey()
    {
        var file = new FileInfo(_state.NodeKey);
        if (file.Exists && file.Length > MaxSizeBytes)
        {
            throw new CertificateException($"{_state.NodeKey} has {file.Length} bytes; the maximum for a key file is {MaxSizeBytes}");
        }

        try
        {
            var block = HeaderedPem.Parse(File.ReadAllText(_state.NodeKey));
            if (ulong.TryParse(block.Headers.GetValueOrDefault(VersionHeader), CultureInfo.InvariantCulture, out ulong version))
            {
                _kek = _kek with { Version = version };
            }

            if (block.Label != EncryptedLabel)
            {
                // The user may still give an unlock key after autolock was turned off.
                _kek = _kek with { Key = null };
            }

            return new NodeKey(Decrypt(block), DataKeys.FromHeaders(block.Headers, _kek));
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or Google.Protobuf.InvalidProtocolBufferException)
        {
            throw new CertificateException($"{_state.NodeKey} is not a key file: {e.Message}", e);
        }
    }

    private byte[] Decrypt(HeaderedPem block)
    {
        if (block.Label != EncryptedLabel)
        {
            return Encoding.ASCII.GetBytes(PemEncoding.WriteString(block.Label, block.Content) + "\n");
        }

        using var key = ECDsa.Create();
        try
        {
            key.ImportEncryptedPkcs8PrivateKey(_kek.Key ?? throw new KeyLockedException(), block.Content, out _);
        }
        catch (CryptographicException e)
        {
            throw new KeyLockedException(e);
        }

        return Pem.EncodePrivateKey(key);
    }

    private void WriteKey(NodeKey content, KeyEncryptionKey kek)
    {
        using AsymmetricAlgorithm key = Pem.PrivateKey(content.PrivateKeyPem, "the node's key");
        var headers = new Dictionary<string, string> { [VersionHeader] = kek.Version.ToString(CultureInfo.InvariantCulture) };
        content.DataKeys.AddTo(headers, kek, _time.GetUtcNow());
        HeaderedPem block = kek.Key is null
            ? new HeaderedPem(PlainLabel, headers, key.ExportPkcs8PrivateKey())
            : new HeaderedPem(EncryptedLabel, headers, key.ExportEncryptedPkcs8PrivateKey(kek.Key, Encryption));
        WholeFile.Write(_state.NodeKey, Encoding.ASCII.GetBytes(block.ToString()));
        _kek = kek;
    }

    private static byte[]? BelongsTo(string certificatePath, byte[] keyPem)
    {
        if (!File.Exists(certificatePath))
        {
            return null;
        }

        byte[] pem = File.ReadAllBytes(certificatePath);
        using AsymmetricAlgorithm key = Pem.PrivateKey(keyPem, "the node's key");
        try
        {
            return Pem.Certificates(pem, certificatePath) is [var leaf, ..] && Pem.BelongTogether(leaf, key) ? pem : null;
        }
        catch (CertificateException)
        {
            return null;
        }
    }
}
