using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Store.Format;
using Skep.Store.Transactions;

namespace Skep.Store.Durability;

/// <summary>From format 2 on, one record per object. A task's base is the previous task of its service and spec version.</summary>
internal static class CompactSnapshot
{
    public static void Write(IEnumerable<IStoreObject> objects, int format, Stream stream, CancellationToken ct)
    {
        stream.Write(StoreFormat.HeaderOf(format));
        using var output = new CodedOutputStream(stream, leaveOpen: true);
        Dictionary<(string, ulong), TaskBase> bases = [];
        foreach (IStoreObject o in objects)
        {
            ct.ThrowIfCancellationRequested();
            var record = new StoreRecord(StoreActions.Encode(StoreActionKind.StoreActionCreate, o));
            if (o is SwarmTask task)
            {
                record = StoreRecord.Of(record.Action, bases.GetValueOrDefault(KeyOf(task)));
                bases[KeyOf(task)] = TaskBase.Of(task);
            }
            record.WriteTo(output);
        }
    }

    /// <summary>Reads the objects after the header.</summary>
    public static IEnumerable<IStoreObject> Read(Stream stream)
    {
        using var input = new CodedInputStream(stream, leaveOpen: true);
        Dictionary<(string, ulong), TaskBase> bases = [];
        foreach (StoreRecord record in StoreRecord.ReadAll(input))
        {
            if (record.Action.Task is { } task)
            {
                record.Complete(bases.GetValueOrDefault(KeyOf(task)));
                bases[KeyOf(task)] = TaskBase.Of(task);
            }
            yield return StoreActions.Decode(record.Action).Object;
        }
    }

    private static (string, ulong) KeyOf(SwarmTask task) => (task.ServiceId, task.SpecVersion?.Index ?? 0);
}
