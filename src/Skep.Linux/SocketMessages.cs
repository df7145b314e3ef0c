using System.Runtime.InteropServices;

namespace Skep.Linux;

/// <summary>The calls sendmsg(2) and recvmsg(2). .NET has none that send control messages.</summary>
internal static unsafe partial class SocketMessages
{
    public const int DoNotWait = 0x40;

    [LibraryImport("libc", EntryPoint = "sendmsg", SetLastError = true)]
    public static partial nint SendMessage(SafeHandle socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "recvmsg", SetLastError = true)]
    public static partial nint ReceiveMessage(SafeHandle socket, Message* message, int flags);

    // struct iovec
    [StructLayout(LayoutKind.Sequential)]
    public readonly struct Vector(byte* start, nuint length)
    {
        private readonly byte* _start = start;
        private readonly nuint _length = length;
    }

    // struct msghdr
    [StructLayout(LayoutKind.Sequential)]
    public struct Message
    {
        public byte* Address;
        public uint AddressLength;
        public Vector* Vectors;
        public nuint VectorCount;
        public Control* Control;
        public nuint ControlLength;
        public int Flags;
    }

    // struct cmsghdr, and its data
    [StructLayout(LayoutKind.Sequential)]
    public struct Control
    {
        public const int HeaderBytes = 16;

        public nuint Length;
        public int Level;
        public int Type;
        public fixed int Data[Descriptors.MaxPerMessage];
    }
}
