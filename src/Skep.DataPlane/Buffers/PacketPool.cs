using System.Runtime.InteropServices;
using Skep.DataPlane.Native;
using Skep.Linux;

namespace Skep.DataPlane.Buffers;

/// <summary>
/// A fixed number of packet buffers outside of the garbage collector's heap. Each worker has its own pool, without locks. If no buffer is
/// free, packets wait in the port, which drops them when its queue is full.
/// </summary>
public unsafe class PacketPool : IDisposable
{
    /// <summary>The minimum buffer size: the balancer writes its own short replies into received buffers.</summary>
    public const int MinBufferBytes = 128;
    private const int LineBytes = 64;
    private const int PageBytes = 4096;
    private const int HalfPageBytes = PageBytes / 2;
    private readonly int[] _free = [];
    private readonly bool[] _rented = [];
    private byte* _memory;
    private BufferHeader* _headers;
    private int _available;

    /// <summary>Creates a pool.</summary>
    /// <param name="buffers">The number of buffers.</param>
    /// <param name="bufferBytes">The maximum length of a frame.</param>
    /// <param name="withinPages">
    /// Whether no buffer may cross a page boundary, which is needed for zero copy between a network device and the pool.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">
    /// There is no buffer; or its size is below 128 or above 65,535 bytes, or above 4,096 although it must not cross a page boundary.
    /// </exception>
    /// <exception cref="IOException">There is not enough memory.</exception>
    public PacketPool(int buffers, int bufferBytes = 2048, bool withinPages = false)
        : this(buffers, bufferBytes, withinPages ? PageBytes : ushort.MaxValue)
    {
        // An odd number of cache lines apart, so that the first lines of the frames are spread over all cache sets.
        int lines = (bufferBytes + LineBytes - 1) / LineBytes;
        StrideBytes = !withinPages ? (lines | 1) * LineBytes : bufferBytes <= HalfPageBytes ? HalfPageBytes : PageBytes;
        // A multiple of the page size, because the kernel only shares whole pages.
        MemoryBytes = ((nuint)buffers * (nuint)StrideBytes + PageBytes - 1) / PageBytes * PageBytes;
        // Mapped directly and not taken from the heap: a device may still write to these pages after the pool is gone.
        const int readWrite = 3, privateAnonymous = 0x22;
        void* memory = Libc.MMap(null, MemoryBytes, readWrite, privateAnonymous, -1, 0);
        _memory = (nint)memory == -1 ? throw Libc.Failed($"{MemoryBytes} bytes for packet buffers are not available") : (byte*)memory;
        // Separate from the buffers, because a device may use a whole buffer.
        _headers = (BufferHeader*)NativeMemory.AlignedAlloc((nuint)buffers * BufferHeader.SizeBytes, BufferHeader.SizeBytes);
        NativeMemory.Clear(_headers, (nuint)buffers * BufferHeader.SizeBytes);
        _free = new int[buffers];
        _rented = new bool[buffers];
        for (int i = 0; i < buffers; i++)
        {
            _free[i] = buffers - 1 - i;
            BufferHeader* header = _headers + i;
            header->Room = _memory + (nint)i * StrideBytes;
            (header->RoomBytes, header->Number) = (RoomBytes, i);
            header->Owner = _memory;
        }
        _available = buffers;
    }

    /// <summary>For a pool with memory from another source.</summary>
    private protected PacketPool(int buffers, int bufferBytes, int maxBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(buffers, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(bufferBytes, MinBufferBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(bufferBytes, maxBytes);
        (Buffers, BufferBytes) = (buffers, bufferBytes);
    }

    /// <summary>The maximum length of a frame.</summary>
    public int BufferBytes { get; }

    /// <summary>The number of buffers.</summary>
    public int Buffers { get; }

    /// <summary>The number of free buffers.</summary>
    public virtual int Available => _available;

    /// <summary>
    /// Whether the calling thread has no free buffer left. This is faster than <see cref="Available"/> if threads share a pool.
    /// </summary>
    public virtual bool IsEmpty => _available == 0;

    /// <summary>The memory of the buffers, which begins at a page boundary; null if the memory comes from another source.</summary>
    internal byte* Memory => _memory;

    /// <summary>The size of that memory, a multiple of the page size.</summary>
    internal nuint MemoryBytes { get; }

    /// <summary>The distance between the beginnings of two buffers.</summary>
    internal int StrideBytes { get; }

    private ushort RoomBytes => (ushort)Math.Min(StrideBytes, ushort.MaxValue);

    /// <summary>Takes a free buffer.</summary>
    /// <param name="lengthBytes">The frame's length.</param>
    /// <param name="packet">The frame, with undefined content.</param>
    /// <returns>False if no buffer is free.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The length is negative or above <see cref="BufferBytes"/>.</exception>
    public virtual bool TryRent(int lengthBytes, out Packet packet)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)lengthBytes, (uint)BufferBytes, nameof(lengthBytes));
        if (_available == 0)
        {
            packet = default;
            return false;
        }
        ObjectDisposedException.ThrowIf(_memory == null, this);
        int buffer = _free[--_available];
        _rented[buffer] = true;
        packet = new Packet(_headers + buffer, offset: 0, lengthBytes);
        return true;
    }

    /// <summary>Takes a free buffer and copies a frame into it.</summary>
    /// <returns>False if no buffer is free or the frame is too long.</returns>
    public bool TryCopy(ReadOnlySpan<byte> frame, out Packet packet)
    {
        packet = default;
        if (frame.Length > BufferBytes || !TryRent(frame.Length, out packet))
        {
            return false;
        }
        frame.CopyTo(packet.Bytes);
        return true;
    }

    /// <summary>Returns the frame that the kernel has written into a buffer.</summary>
    /// <param name="offset">The beginning of the frame, relative to <see cref="Memory"/>.</param>
    /// <param name="lengthBytes">The frame's length.</param>
    /// <exception cref="ArgumentOutOfRangeException">The frame would exceed its buffer.</exception>
    internal Packet At(nuint offset, int lengthBytes)
    {
        (nuint buffer, nuint start) = Math.DivRem(offset, (nuint)StrideBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(buffer, (nuint)_rented.Length, nameof(offset));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(start, RoomBytes, nameof(offset));
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)lengthBytes, RoomBytes - (uint)start, nameof(lengthBytes));
        return new Packet(_headers + buffer, (ushort)start, lengthBytes);
    }

    /// <summary>The beginning of a packet, relative to <see cref="Memory"/>.</summary>
    /// <exception cref="ArgumentException">The packet belongs to another pool.</exception>
    internal nuint OffsetOf(in Packet packet)
    {
        nuint offset = (nuint)(packet.Start - _memory);
        return offset < MemoryBytes ? offset : throw new ArgumentException("the packet belongs to another pool", nameof(packet));
    }

    /// <summary>Returns a buffer to the pool.</summary>
    /// <exception cref="InvalidOperationException">
    /// The buffer was returned twice (two owners would overwrite each other's frames), or belongs to another pool.
    /// </exception>
    public virtual void Return(Packet packet)
    {
        if (packet.Header->Owner != _memory)
        {
            throw new InvalidOperationException(
                "a packet was returned to the wrong pool: all ports of a worker must use the same pool");
        }
        ref bool rented = ref _rented[packet.Buffer];
        if (!rented)
        {
            throw new InvalidOperationException($"packet buffer {packet.Buffer} was returned twice");
        }
        rented = false;
        _free[_available++] = packet.Buffer;
    }

    /// <summary>Returns buffers to the pool.</summary>
    public void Return(ReadOnlySpan<Packet> packets)
    {
        foreach (ref readonly Packet packet in packets)
        {
            Return(packet);
        }
    }

    /// <summary>Frees the memory. No packet of the pool may be used afterwards.</summary>
    public void Dispose()
    {
        Free();
        GC.SuppressFinalize(this);
    }

    /// <summary>Frees the memory; another call does nothing.</summary>
    private protected virtual void Free()
    {
        if (_memory != null)
        {
            _ = Libc.MUnmap(_memory, MemoryBytes);
            NativeMemory.AlignedFree(_headers);
            _memory = null;
            _headers = null;
        }
        _available = 0;
    }
}
