using System.Runtime.InteropServices;

namespace Skep.Storage.Trees;

/// <summary>The bits of a mode that give the type of a file.</summary>
internal enum InodeType : uint
{
    Directory = 0x4000,
    File = 0x8000,
    SymbolicLink = 0xA000,
}

/// <summary>The kernel's <c>struct statx</c>.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
internal readonly struct InodeStatus
{
    public const uint BasicFields = 0x7FF, BirthTime = 0x800;

    [FieldOffset(0)] public readonly uint Fields;
    [FieldOffset(16)] public readonly uint Links;
    [FieldOffset(20)] public readonly uint User;
    [FieldOffset(24)] public readonly uint Group;
    [FieldOffset(28)] public readonly ushort Mode;
    [FieldOffset(32)] public readonly ulong Number;
    [FieldOffset(40)] public readonly long Size;
    [FieldOffset(48)] public readonly long Sectors;
    [FieldOffset(80)] public readonly long BornSeconds;
    [FieldOffset(88)] public readonly uint BornNanos;
    [FieldOffset(96)] public readonly long ChangedSeconds;
    [FieldOffset(104)] public readonly uint ChangedNanos;
    [FieldOffset(112)] public readonly long ModifiedSeconds;
    [FieldOffset(120)] public readonly uint ModifiedNanos;
    [FieldOffset(128)] public readonly uint DeviceMajor;
    [FieldOffset(132)] public readonly uint DeviceMinor;
    [FieldOffset(136)] public readonly ulong FileSystem;

    public InodeType Type => TypeOf(Mode);

    /// <summary>The number of a device file, as <c>mknod</c> takes it.</summary>
    public ulong Device => DeviceOf(DeviceMajor, DeviceMinor);

    public static ulong DeviceOf(uint major, uint minor) => (minor & 0xFF) | (major << 8) | ((ulong)(minor & ~0xFFu) << 12);

    public static InodeType TypeOf(uint mode) => (InodeType)(mode & 0xF000);
}
