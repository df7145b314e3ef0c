using System.Runtime.InteropServices;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>Loads the newest supported release of DPDK that this machine has, and binds all imports to it.</summary>
internal static unsafe class DpdkLibraries
{
    /// <summary>The library name of all imports.</summary>
    public const string Name = "dpdk";

    // It depends on the other libraries that are used, so dlsym(3) finds their symbols through it.
    private const string Ethdev = "librte_ethdev.so";
    private const string HowToGet = "'apt-get install dpdk librte-meta-net librte-meta-mempool' installs it on Debian and Ubuntu";

    private static readonly Lock Gate = new();
    private static Loaded? _s_loaded;

    /// <summary>The offsets of the release that was loaded.</summary>
    public static EthOffsets Offsets => Current.Release.Offsets;

    private static string Expected => $"one of DPDK {string.Join(", ", DpdkRelease.All.Reverse().Select(static r => r.Versions[0]))}";

    private static Loaded Current
    {
        get
        {
            lock (Gate)
            {
                if (_s_loaded is null)
                {
                    Loaded loaded = _s_loaded = Load(Ethdev, Directories());
                    NativeLibrary.SetDllImportResolver(typeof(DpdkLibraries).Assembly, (name, _, _) => name == Name ? loaded.Handle : 0);
                }
                return _s_loaded;
            }
        }
    }

    /// <summary>Returns the installed version, such as <c>DPDK 24.11.3</c>. Call it before any import.</summary>
    /// <exception cref="IOException">
    /// DPDK is not installed, or has another version; the message says what was expected and found.
    /// </exception>
    public static string Require() => Current.Version;

    /// <summary>The address of a function or variable. Of a thread-local variable, it is the calling thread's instance.</summary>
    public static nint Export(string symbol) => NativeLibrary.GetExport(Current.Handle, symbol);

    /// <param name="library">Its name or path, without the number of the binary interface.</param>
    /// <param name="directories">Where to look for other versions, for the error.</param>
    internal static Loaded Load(string library, IEnumerable<string> directories)
    {
        foreach (DpdkRelease release in DpdkRelease.All)
        {
            if (NativeLibrary.TryLoad($"{library}.{release.Abi}", typeof(DpdkLibraries).Assembly, null, out nint handle))
            {
                var readVersion = (delegate* unmanaged<nint>)NativeLibrary.GetExport(handle, "rte_version");
                string version = Marshal.PtrToStringUTF8(readVersion()) ?? "";
                return release.Includes(version)
                    ? new Loaded(handle, release, version)
                    : throw new IOException($"{library}.{release.Abi} is {version}, but swarmd requires {Expected}");
            }
        }
        string[] others =
        [
            .. directories.Where(Directory.Exists).SelectMany(d => Directory.GetFiles(d, Path.GetFileName(library) + ".*"))
                .Order(StringComparer.Ordinal),
        ];
        string found = others.Length == 0 ? "none" : string.Join(", ", others);
        throw new IOException($"{library} cannot be loaded: expected {Expected}, found {found}; {HowToGet}");
    }

    private static IEnumerable<string> Directories() => ((string[])["/usr/lib", "/usr/local/lib", "/usr/lib64"]).Where(Directory.Exists)
        .SelectMany(static parent => Directory.GetDirectories(parent, "*-linux-gnu").Prepend(parent));

    internal sealed record Loaded(nint Handle, DpdkRelease Release, string Version);
}
