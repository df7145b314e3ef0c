using Google.Protobuf;
using Skep.Kafka;
using Skep.Streams.Metadata;
using Skep.Streams.Sending;
using Skep.Streams.Storage;
using Skep.V1;

namespace Skep.Streams.Brokers;

/// <summary>Serves the leading manager while it backs up or restores topics.</summary>
internal sealed partial class LocalBroker
{
    private static readonly TimeSpan RestoreCommitTimeout = TimeSpan.FromSeconds(20);

    private readonly RecordParts _restoredParts = new();

    void IManagersListener.OnCopy(CopyRecords request)
    {
        if (request.IsPart)
        {
            _restoredParts.Add(request.Id, request.Batches);
        }
        else
        {
            _ = CopyAsync(request, _restoredParts.Join(request.Id, request.Batches));
        }
    }

    private async Task CopyAsync(CopyRecords request, ByteString batches)
    {
        // The connection to the managers must not wait for the disk.
        await Task.Yield();
        try
        {
            using var outgoing = Outgoing.Defer();
            Replica? replica = Find(new PartitionId(Wire.Id(request.Partition.Topic), request.Partition.Index));
            if (replica is null)
            {
                Respond(request.Id, new() { Error = KafkaError.NotLeader });
            }
            else if (request.Append is not null && WhyNoSpace(batches.Length) is { } reason)
            {
                Respond(request.Id, new() { Error = KafkaError.StorageError, Message = reason });
            }
            else if (request.Append is { } append)
            {
                replica.AppendRestored(append, batches.ToByteArray(), Now + RestoreCommitTimeout, new RestoreResponse(this, request.Id));
            }
            else
            {
                Respond(request.Id, request.Read is { } read ? replica.ReadForBackup(read) : replica.DescribeForBackup());
            }
        }
        catch (Exception e)
        {
            NoteError("a request of a backup or restore", e);
        }
    }

    // The manager's estimate lacks what the journal and other topics have taken since the last report.
    private string? WhyNoSpace(long bytes)
    {
        DiskCapacity disk = _directory.Space.MeasureNow();
        return (disk with { FreeBytes = disk.FreeBytes - bytes }).WhyNoRestore("the broker");
    }

    private void Respond(long id, CopiedRecords response)
    {
        (List<ByteString> ahead, response.Batches) = RecordParts.Split(response.Batches.Memory);
        response.Id = id;
        if (ahead.TrueForAll(part => Managers.Send(new() { Copied = new() { Id = id, Batches = part, IsPart = true } })))
        {
            Managers.Send(new() { Copied = response });
        }
    }

    private sealed class RestoreResponse(LocalBroker broker, long id) : Acknowledgement
    {
        protected override void OnComplete() => broker.Respond(id, new() { Error = Error, Message = Message ?? "" });
    }
}
