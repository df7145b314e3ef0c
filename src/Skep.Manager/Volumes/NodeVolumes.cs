using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Connections;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>Deletes volumes through agents. Agents accept no calls, so the request travels like a connection to a task.</summary>
internal sealed class NodeVolumes(ConnectionBroker broker, TimeProvider time)
{
    // A gRPC message starts with a compression flag and its length.
    private const int HeaderBytes = 5;
    private const int MaxResponseBytes = 16 * 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    // Longer than the agent waits for its engine.
    private static readonly TimeSpan DeleteTimeout = TimeSpan.FromMinutes(3);

    /// <summary>Deletes a volume on a node.</summary>
    /// <returns>Why it was not deleted; null if the node no longer has it.</returns>
    public async Task<string?> DeleteAsync(Node node, string volume, CancellationToken ct)
    {
        if (!SkepMark.IsOn(node))
        {
            return "the node is a Docker Engine, which does not accept this request from managers";
        }
        var response = new Pipe();
        using TaskConnection? connection = broker.TryOpen(node.Id, new() { RemoveVolume = volume }, response.Writer);
        if (connection is null)
        {
            return "the node is not connected to the leader";
        }
        try
        {
            await connection.Agent.WaitAsync(ConnectTimeout, time, ct);
            await connection.Ended.WaitAsync(DeleteTimeout, time, ct);
            return response.Reader.TryRead(out ReadResult read) ? ErrorIn(read.Buffer) : "the node sent no response";
        }
        catch (TimeoutException)
        {
            return "the node did not respond in time";
        }
        catch (RpcException)
        {
            return "the connection to the node was lost";
        }
        finally
        {
            broker.Close(connection);
        }
    }

    private static string? ErrorIn(ReadOnlySequence<byte> response)
    {
        const string Invalid = "the node's response is invalid";
        byte[] bytes = response.Length <= MaxResponseBytes ? response.ToArray() : [];
        if (bytes.Length < HeaderBytes || BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(1)) != bytes.Length - HeaderBytes)
        {
            return Invalid;
        }
        try
        {
            // An earlier release looks for a task, and reports an exit code because it finds none.
            return TaskFrame.Parser.ParseFrom(bytes.AsSpan(HeaderBytes)).End switch
            {
                null => Invalid,
                { ExitCode: not 0 } => "its swarmd is too old",
                { Error: "" } => null,
                var end => UserText.Quote(end.Error),
            };
        }
        catch (InvalidProtocolBufferException)
        {
            return Invalid;
        }
    }
}
