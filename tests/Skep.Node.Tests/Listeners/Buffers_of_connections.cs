using System.Buffers;
using Skep.Node.Listeners;

namespace Skep.Node.Tests.Listeners;

public sealed class Buffers_of_connections
{
    [Fact]
    public void Are_large_for_the_first_connections_and_small_for_thousands_more()
    {
        using var pool = new ConnectionBuffers();

        List<IMemoryOwner<byte>> held = [.. Enumerable.Range(0, 2_000).Select(_ => pool.Rent())];

        Assert.Equal([new(64 * 1024, 128), new(4 * 1024, 1_872)], held.CountBy(static buffer => buffer.Memory.Length));
        held[0].Dispose();
        Assert.Same(held[0], pool.Rent());
    }
}
