using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>Passes a backup file's data between an operation and its client's call. Only a last message proves it complete.</summary>
internal sealed class ClientTransfer(TimeProvider time)
{
    private const string Lost = "the client has disconnected, or its file is corrupt or cannot be written";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Channel<VolumeData> _data = Channel.CreateBounded<VolumeData>(4);
    private readonly TaskCompletionSource _attached = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task UntilAttachedAsync(CancellationToken ct) => WaitAsync(_attached.Task, ct);

    public ValueTask WriteAsync(VolumeData data, CancellationToken ct) => new(WaitAsync(_data.Writer.WriteAsync(data, ct).AsTask(), ct));

    public async Task ReadAllAsync(DataSink sink, CancellationToken ct)
    {
        for (bool isLast = false; !isLast;)
        {
            Task<VolumeData> next = _data.Reader.ReadAsync(ct).AsTask();
            await WaitAsync(next, ct);
            (ByteString data, isLast) = ((await next).Data, (await next).IsLast);
            await sink(data, ct);
        }
    }

    /// <summary>Ends the client's call, after the data that is already written. The operation has the reason.</summary>
    public void Close() => _data.Writer.TryComplete();

    public Task ServeDownloadAsync(IServerStreamWriter<VolumeData> client, CancellationToken ct) => ServeAsync(async () =>
    {
        await foreach (VolumeData data in _data.Reader.ReadAllAsync(ct))
        {
            await client.WriteAsync(data, ct);
        }
    });

    /// <param name="client">At its first message.</param>
    public Task ServeUploadAsync(IAsyncStreamReader<VolumeData> client, CancellationToken ct) => ServeAsync(async () =>
    {
        do
        {
            if (!await _data.Writer.WaitToWriteAsync(ct) || !_data.Writer.TryWrite(client.Current))
            {
                throw Refusal.Precondition("the restore has ended");
            }
        }
        while (await client.MoveNext(ct));
    });

    private async Task ServeAsync(Func<Task> transfer)
    {
        if (!_attached.TrySetResult())
        {
            throw Refusal.Precondition("another client is transferring the operation's data");
        }
        try
        {
            await transfer();
        }
        finally
        {
            Close();
        }
    }

    private async Task WaitAsync(Task client, CancellationToken ct)
    {
        try
        {
            await client.WaitAsync(Timeout, time, ct);
        }
        catch (Exception e) when (e is TimeoutException or ChannelClosedException)
        {
            throw new IOException(e is TimeoutException ? $"the client did not respond for {Timeout.TotalSeconds} s" : Lost, e);
        }
    }
}
