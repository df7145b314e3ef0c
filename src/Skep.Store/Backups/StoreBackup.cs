using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Store.Durability;
using Skep.Store.Format;
using Skep.Store.Tables;
using Skep.Store.Transactions;
using Skep.V1;

namespace Skep.Store.Backups;

/// <summary>The whole store as a stream of bytes, as a snapshot of the log has it, and back.</summary>
public static class StoreBackup
{
    /// <summary>The first <see cref="StoreFormat"/> whose releases all read compact backups.</summary>
    public const int CompactFormat = 3;

    /// <summary>All objects of one moment, and the version of the store that they are.</summary>
    public static (ulong Version, Snapshot Content) Capture(ClusterStore store)
    {
        (ulong version, Func<Snapshot> captured) = store.Read(_ => (store.Version, store.Capture()));
        return (version, captured());
    }

    /// <summary>Writes them in small pieces.</summary>
    public static void Write(Snapshot content, Stream output, CancellationToken ct) => SnapshotStream.Write(content, output, ct);

    /// <summary>Writes what services add, and then the objects with each spec only once. Releases before 0.4.0 refuse this.</summary>
    public static void WriteCompact(Snapshot content, BackupContent services, Stream output, CancellationToken ct)
    {
        output.Write(StoreFormat.HeaderOf(CompactFormat));
        services.WriteDelimitedTo(output);
        CompactSnapshot.Write(ClusterStore.ObjectsOf(content), output, ct);
    }

    /// <summary>Reads them to the stream's end.</summary>
    /// <exception cref="InvalidDataException">The bytes are none of a store.</exception>
    public static Snapshot Read(Stream input) => ReadWithServices(input).Content;

    /// <summary>Reads them to the stream's end, with what services have added behind them.</summary>
    /// <exception cref="InvalidDataException">The bytes are none of a store.</exception>
    public static (Snapshot Content, BackupContent Services) ReadWithServices(Stream input, bool isCompact = false)
    {
        try
        {
            if (isCompact)
            {
                return ReadCompact(input);
            }
            BackupContent all = BackupContent.Parser.ParseFrom(input);
            var content = new Snapshot { Version = all.Version, Membership = all.Membership, Store = all.Store };
            return (content, new BackupContent { Streams = all.Streams });
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException($"not a valid store backup: {e.Message}", e);
        }
    }

    private static (Snapshot Content, BackupContent Services) ReadCompact(Stream input)
    {
        Span<byte> header = stackalloc byte[StoreFormat.HeaderBytes];
        input.ReadExactly(header);
        if (StoreFormat.Of(header) < StoreFormat.Compact)
        {
            throw new InvalidDataException("not a valid store backup: its content lacks the format that its header announces");
        }
        BackupContent services = BackupContent.Parser.ParseDelimitedFrom(input);

        // Not through a store: a restore changes services and networks, with which its tasks would share parts.
        var tables = new StoreTables();
        foreach (IStoreObject o in CompactSnapshot.Read(input))
        {
            tables[StoreActions.KindOf(o)].Put(o);
        }
        return (ClusterStore.SnapshotOf(tables), services);
    }
}
