using System.Buffers.Binary;
using System.IO.Pipelines;
using Skep.V1;

namespace Skep.Manager.Connections;

/// <summary>Reads the frames with which an agent responds to one of the leader's own requests.</summary>
internal sealed class AgentFrames : IDisposable
{
    /// <summary>A gRPC message starts with a compression flag and its length.</summary>
    public const int HeaderBytes = 5;

    private const int MaxFrameBytes = 2 * 1024 * 1024;

    private readonly Stream _responses;
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private byte[] _buffer = new byte[HeaderBytes];

    /// <param name="responses">The pipe that the connection writes to.</param>
    /// <param name="timeout">For each frame.</param>
    public AgentFrames(TaskConnection connection, Pipe responses, TimeSpan timeout, TimeProvider time)
    {
        (_responses, _timeout, _time) = (responses.Reader.AsStream(), timeout, time);

        // However the agent's call ends, its frames are read first: the last may have the reason.
        _ = connection.Ended.ContinueWith(_ => responses.Writer.Complete(), TaskScheduler.Default);
    }

    /// <param name="node">The node's name, for errors.</param>
    /// <exception cref="NodeLostException">The node is silent, or the connection has ended.</exception>
    /// <exception cref="IOException">The frame is invalid.</exception>
    public async ValueTask<TaskFrame> ReadAsync(string node, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(_timeout, _time);
        using CancellationTokenRegistration link = ct.Register(timeout.Cancel);
        try
        {
            await _responses.ReadExactlyAsync(_buffer.AsMemory(0, HeaderBytes), timeout.Token);
            int size = BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(1)) is >= 0 and <= MaxFrameBytes and var length ? length
                : throw new IOException($"node {node} sent an invalid response");
            _buffer = size > _buffer.Length ? new byte[size] : _buffer;
            await _responses.ReadExactlyAsync(_buffer.AsMemory(0, size), timeout.Token);
            return TaskFrame.Parser.ParseFrom(_buffer.AsSpan(0, size));
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new NodeLostException($"node {node} did not respond for {_timeout.TotalSeconds} s", e);
        }
        catch (EndOfStreamException e)
        {
            throw new NodeLostException($"the connection to node {node} was lost", e);
        }
    }

    public void Dispose() => _responses.Dispose();
}
