using Google.Protobuf;
using Skep.V1;

namespace Skep.Manager.VolumeOperations;

/// <summary>Takes the next part of a volume's data.</summary>
internal delegate ValueTask DataSink(ByteString data, CancellationToken ct);

/// <summary>Passes all of a volume's data to a sink.</summary>
internal delegate Task DataSource(DataSink sink, CancellationToken ct);

/// <summary>Opens a session on a node, or on this manager if the node's ID is empty.</summary>
internal delegate Task<IVolumeSession> OpenVolumeSession(string nodeId, VolumeSessionRequest request, CancellationToken ct);

/// <summary>Runs steps for one volume, one at a time. After a failure it can only be disposed.</summary>
internal interface IVolumeSession : IDisposable
{
    /// <exception cref="IOException">The step has failed, or its node does not respond.</exception>
    Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct);
}
