using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Store.Durability;
using Skep.V1;

namespace Skep.Store.Backups;

/// <summary>The whole store as a stream of bytes, as a snapshot of the log has it, and back.</summary>
public static class StoreBackup
{
    /// <summary>All objects of one moment, and the version of the store that they are.</summary>
    public static (ulong Version, Snapshot Content) Capture(ClusterStore store)
    {
        (ulong version, Func<Snapshot> captured) = store.Read(_ => (store.Version, store.Capture()));
        return (version, captured());
    }

    /// <summary>Writes them in small pieces.</summary>
    public static void Write(Snapshot content, Stream output, CancellationToken ct) => SnapshotStream.Write(content, output, ct);

    /// <summary>Reads them to the stream's end.</summary>
    /// <exception cref="InvalidDataException">The bytes are none of a store.</exception>
    public static Snapshot Read(Stream input) => ReadWithServices(input).Content;

    /// <summary>Reads them to the stream's end, with what services have added behind them.</summary>
    /// <exception cref="InvalidDataException">The bytes are none of a store.</exception>
    public static (Snapshot Content, BackupContent Services) ReadWithServices(Stream input)
    {
        try
        {
            BackupContent all = BackupContent.Parser.ParseFrom(input);
            var content = new Snapshot { Version = all.Version, Membership = all.Membership, Store = all.Store };
            return (content, new BackupContent { Streams = all.Streams });
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"not a valid store backup: {e.Message}", e);
        }
    }
}
