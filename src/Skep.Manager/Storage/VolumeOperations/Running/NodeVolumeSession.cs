using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Skep.Api;
using Skep.Manager.Connections;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>A session with a node's agent. It travels like a connection to a task, with the leader as the client.</summary>
internal sealed class NodeVolumeSession : IVolumeSession
{
    private const int HeaderBytes = AgentFrames.HeaderBytes;

    // During a step, the agent sends a heartbeat every 2 s.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ConnectInterval = TimeSpan.FromMilliseconds(250);

    private readonly ConnectionBroker _broker;
    private readonly TaskConnection _connection;
    private readonly AgentFrames _responses;
    private readonly string _node;
    private readonly TimeProvider _time;

    private NodeVolumeSession(ConnectionBroker broker, TaskConnection connection, Pipe responses, string node, TimeProvider time)
    {
        (_broker, _connection, _node, _time) = (broker, connection, node, time);
        _responses = new(connection, responses, Timeout, time);
    }

    public static async Task<IVolumeSession> OpenAsync(
        ConnectionBroker broker, ClusterStore store, TimeProvider time, string nodeId, VolumeSessionRequest request, CancellationToken ct)
    {
        var responses = new Pipe(new(
            pauseWriterThreshold: 8 * VolumeBackups.ChunkBytes,
            resumeWriterThreshold: 4 * VolumeBackups.ChunkBytes,
            minimumSegmentSize: VolumeBackups.ChunkBytes));

        request.Owner = store.Read(view => OwnedVolumes.PossibleOwnersOf(request.Volume).Select(stack => SharedKinds.AccessOf(view, stack))
            .Where(stack => stack.CheckedVolumes.Contains(request.Volume)).Select(OwnedVolumes.MarkOf).FirstOrDefault(""));

        // After an election, agents need a moment to find the leader.
        for (long began = time.GetTimestamp(); ; await Task.Delay(ConnectInterval, time, ct))
        {
            string name = store.Read(view => VolumeChecks.NameOf(view, VolumeChecks.Usable(view, nodeId).Id));
            if (broker.TryOpen(nodeId, new() { Volume = request }, responses.Writer) is { } connection)
            {
                return new NodeVolumeSession(broker, connection, responses, name, time);
            }
            if (time.GetElapsedTime(began) > Timeout)
            {
                throw new IOException($"node {name} is not connected to the leader");
            }
        }
    }

    public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task sending = SendAsync(step, input, ending.Token);
        Task<VolumeStepResult> receiving = ReceiveAsync(output, ending.Token);
        try
        {
            await await Task.WhenAny(receiving, sending);
            VolumeStepResult result = await receiving;
            await sending.WaitAsync(Timeout, _time, ct);
            return result;
        }
        finally
        {
            // The first failure is the result.
            await ending.CancelAsync();
            await Task.WhenAll(sending, receiving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        _broker.Close(_connection);
        _connection.Dispose();
        _responses.Dispose();
    }

    private async Task SendAsync(VolumeStep step, DataSource? input, CancellationToken ct)
    {
        await WriteAsync(new() { VolumeStep = step }, ct);
        if (input is not null)
        {
            await input((data, token) => WriteAsync(new() { Input = data }, token), ct);
            await WriteAsync(new() { InputEnded = true }, ct);
        }
    }

    private async ValueTask WriteAsync(ClientFrame frame, CancellationToken ct)
    {
        PipeWriter agent = await _connection.Agent.WaitAsync(ct);
        int size = frame.CalculateSize();
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(HeaderBytes + size);
        Memory<byte> message = rented.Memory[..(HeaderBytes + size)];
        message.Span[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(message.Span[1..], size);
        frame.WriteTo(message.Span[HeaderBytes..]);
        try
        {
            if (!_connection.Ended.IsCompleted)
            {
                await agent.WriteAsync(message, ct);
            }
        }
        catch (InvalidOperationException) when (_connection.Ended.IsCompleted)
        {
            // The call has ended, and its reader reports why.
        }
    }

    private async Task<VolumeStepResult> ReceiveAsync(DataSink? output, CancellationToken ct)
    {
        while (true)
        {
            switch (await _responses.ReadAsync(_node, ct))
            {
                case { End: { } end }:
                    throw new IOException($"node {_node}: {end.Error}");
                case { VolumeResult: { IsDone: true } result }:
                    return result;
                case { Output: { IsEmpty: false } data } when output is not null:
                    await output(data, ct);
                    break;
            }
        }
    }
}
