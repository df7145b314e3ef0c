using Skep.Linux;

namespace Skep.DataPlane.Native;

/// <summary>A socket that is only used to query the kernel about devices.</summary>
internal readonly struct KernelSocket : IDisposable
{
    public const int Internet = 2;
    private const int DatagramCloseOnExec = 2 | 0x80000;

    /// <summary>Opens a socket.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public KernelSocket(int family)
    {
        Descriptor = Libc.Socket(family, DatagramCloseOnExec, 0);
        if (Descriptor < 0)
        {
            throw Libc.Failed("cannot open a socket");
        }
    }

    public int Descriptor { get; }

    public void Dispose() => _ = Libc.Close(Descriptor);
}
