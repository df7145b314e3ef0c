using System.Runtime.InteropServices;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// The lcore of a thread, with which DPDK finds the thread's cache of free mbufs. A thread gets one when it first uses a port or pool, and
/// releases it when it ends. There are 128; a thread without one works without a cache.
/// </summary>
internal static unsafe partial class DpdkThread
{
    private const int None = -1;

    // One more than the lcore, so that 0 means that the thread has not requested one yet.
    [ThreadStatic] private static int _t_lcorePlusOne;
    private static readonly uint S_key = MakeKey();

    /// <summary>The lcore of this thread; negative if it has none.</summary>
    public static int Lcore => _t_lcorePlusOne > 0 ? _t_lcorePlusOne - 1 : Enter();

    private static int Enter()
    {
        if (_t_lcorePlusOne == 0)
        {
            _t_lcorePlusOne = None;
            if (Eal.RegisterThread() == 0)
            {
                // Any value except null makes the key's destructor run when the thread ends.
                _ = SetSpecific(S_key, 1);
                uint lcore = Eal.LcoreOfThread;
                _t_lcorePlusOne = lcore == Eal.NoLcore ? None : (int)lcore + 1;
            }
        }
        return _t_lcorePlusOne > 0 ? _t_lcorePlusOne - 1 : None;
    }

    private static uint MakeKey()
    {
        uint key;
        nint unregister = DpdkLibraries.Export("rte_thread_unregister");
        return CreateKey(&key, unregister) == 0 ? key : throw new IOException("no thread-specific key is available");
    }

    [LibraryImport("libc", EntryPoint = "pthread_key_create")]
    private static partial int CreateKey(uint* key, nint destructor);

    [LibraryImport("libc", EntryPoint = "pthread_setspecific")]
    private static partial int SetSpecific(uint key, nint value);
}
