using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;

namespace Skep.Identity.Keys;

/// <summary>
/// The keys that encrypt a manager's log. They are stored in the headers of the node's key file (source: moby/swarmkit manager/deks.go).
/// </summary>
/// <param name="Current">The key that the log is encrypted with, 32 bytes; null on a node without a log.</param>
/// <param name="Pending">The key that the log is being changed to; null if no change is in progress.</param>
/// <param name="NeedsRotation">Whether the key must be changed, because the current one was on disk without being locked.</param>
public sealed record DataKeys(byte[]? Current, byte[]? Pending = null, bool NeedsRotation = false)
{
    /// <summary>The size of a data key.</summary>
    public const int SizeBytes = 32;

    /// <summary>The keys of a node without a log.</summary>
    public static readonly DataKeys None = new(Current: null);

    private const string CurrentHeader = "raft-dek";
    private const string PendingHeader = "raft-dek-pending";
    private const string NeedsRotationHeader = "raft-dek-needs-rotation";

    /// <summary>Creates a random key for a new log.</summary>
    public static DataKeys Generate() => new(RandomNumberGenerator.GetBytes(SizeBytes));

    /// <summary>The key for new files of the log; null on a node without a log.</summary>
    public byte[]? Writing => Pending ?? Current;

    /// <summary>The keys that older files may be encrypted with.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Older => Pending is null ? [] : [Current!];

    /// <summary>
    /// Starts a change of the key if one is needed and none is in progress. Save the result before using the pending key.
    /// </summary>
    public DataKeys BeginChange() =>
        NeedsRotation && Pending is null && Current is not null ? new(Current, RandomNumberGenerator.GetBytes(SizeBytes)) : this;

    /// <summary>Ends a change of the key: no file needs the old key any more.</summary>
    public DataKeys EndChange() => Pending is null ? this : new(Pending, Pending: null, NeedsRotation);

    /// <summary>Does not reveal the keys.</summary>
    public override string ToString() =>
        $"current {(Current is null ? "none" : "set")}, pending {(Pending is null ? "none" : "set")}, needs rotation {NeedsRotation}";

    internal static DataKeys FromHeaders(IReadOnlyDictionary<string, string> headers, KeyEncryptionKey kek)
    {
        var keys = new DataKeys(
            Unwrap(headers.GetValueOrDefault(CurrentHeader), kek),
            Unwrap(headers.GetValueOrDefault(PendingHeader), kek),
            headers.ContainsKey(NeedsRotationHeader));
        return keys is { Current: null, Pending: not null }
            ? throw new InvalidDataException("there is a pending data key, but no current one")
            : keys;
    }

    internal void AddTo(IDictionary<string, string> headers, KeyEncryptionKey kek, DateTimeOffset now)
    {
        if (Current is not null)
        {
            headers[CurrentHeader] = Wrap(Current, kek, now);
        }

        if (Pending is not null)
        {
            headers[PendingHeader] = Wrap(Pending, kek, now);
        }

        if (NeedsRotation)
        {
            headers[NeedsRotationHeader] = "true";
        }
    }

    private static string Wrap(byte[] key, KeyEncryptionKey kek, DateTimeOffset now)
    {
        MaybeEncryptedRecord record = kek.Key is null
            ? new MaybeEncryptedRecord { Data = ByteString.CopyFrom(key) }
            : new MaybeEncryptedRecord
            {
                Algorithm = MaybeEncryptedRecord.Types.Algorithm.FernetAes128Cbc,
                Data = ByteString.CopyFrom(Fernet.Encrypt(key, kek.Key, now)),
            };
        return Convert.ToBase64String(record.ToByteArray());
    }

    private static byte[]? Unwrap(string? header, KeyEncryptionKey kek)
    {
        if (header is null)
        {
            return null;
        }

        MaybeEncryptedRecord record = MaybeEncryptedRecord.Parser.ParseFrom(Convert.FromBase64String(header));
        return (record.Algorithm, kek.Key) switch
        {
            (MaybeEncryptedRecord.Types.Algorithm.None, _) => record.Data.ToByteArray(),
            (_, null) => throw new KeyLockedException(),
            (MaybeEncryptedRecord.Types.Algorithm.FernetAes128Cbc, { } key) => OpenWith(record.Data.Span, key),
            _ => throw new InvalidDataException(
                $"a data key is wrapped with {record.Algorithm}, which is not supported; expected Fernet (algorithm 2)"),
        };
    }

    private static byte[] OpenWith(ReadOnlySpan<byte> wrapped, byte[] key)
    {
        try
        {
            return Fernet.Decrypt(wrapped, key);
        }
        catch (CryptographicException e)
        {
            throw new KeyLockedException(e);
        }
    }
}
