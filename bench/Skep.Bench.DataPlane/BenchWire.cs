using Skep.DataPlane.Buffers;
using Skep.DataPlane.Ports;

namespace Skep.Bench.DataPlane;

/// <summary>A worker's two ports, with a generator on one side and a sink on the other.</summary>
internal abstract class BenchWire : IDisposable
{
    /// <summary>The worker's buffers.</summary>
    public abstract PacketPool Pool { get; }

    /// <summary>The port that receives the generator's frames.</summary>
    public abstract IPort Front { get; }

    /// <summary>The port that sends to the sink.</summary>
    public abstract IPort Back { get; }

    /// <summary>The generator sends frames.</summary>
    public abstract void Put(ReadOnlySpan<byte[]> frames);

    /// <summary>Drains the frames that have reached the sink.</summary>
    /// <returns>The number of frames.</returns>
    public abstract int Take();

    public abstract void Dispose();
}
