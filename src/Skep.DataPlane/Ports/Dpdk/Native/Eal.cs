using System.Runtime.InteropServices;

namespace Skep.DataPlane.Ports.Dpdk.Native;

/// <summary>Functions of librte_eal.</summary>
internal static unsafe partial class Eal
{
    public const uint NoLcore = uint.MaxValue;

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_eal_init")]
    public static partial int Init(int count, byte** arguments);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_openlog_stream")]
    public static partial int OpenLogStream(void* file);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_strerror")]
    public static partial byte* ErrorText(int error);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_dev_probe", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Probe(string device);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_eal_hotplug_remove", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Remove(string bus, string device);

    [LibraryImport(DpdkLibraries.Name, EntryPoint = "rte_thread_register")]
    public static partial int RegisterThread();

    /// <summary>The lcore of this thread; <see cref="NoLcore"/> if it has none.</summary>
    public static uint LcoreOfThread => *(uint*)DpdkLibraries.Export("per_lcore__lcore_id");

    /// <summary>The value of rte_errno: why the last call of this thread has failed.</summary>
    public static int Error => *(int*)DpdkLibraries.Export("per_lcore__rte_errno");

    /// <summary>Describes a negative result, or a value of rte_errno.</summary>
    public static string Text(int error) => Marshal.PtrToStringUTF8((nint)ErrorText(Math.Abs(error))) ?? $"error {error}";
}
