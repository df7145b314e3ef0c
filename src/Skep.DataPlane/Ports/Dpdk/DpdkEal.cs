using System.Runtime.InteropServices;
using Skep.DataPlane.Ports.Dpdk.Native;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// DPDK's environment (EAL): memory, buses and drivers. A process can start it only once, and it stays until the process ends; devices can
/// be opened and closed afterwards. This class loads DPDK's libraries when it starts, so the program also runs on machines without them.
/// </summary>
public static unsafe class DpdkEal
{
    /// <summary>Why the last attempt to start has failed; null if it succeeded.</summary>
    internal static string? Failure { get; private set; }

    /// <summary>Held while devices or pools change, because they share DPDK's log, from which errors are made.</summary>
    internal static readonly Lock Control = new();
    private static DpdkOptions? _s_options;
    private static string? _s_failure;

    /// <summary>The version that was started, such as <c>DPDK 22.11.11</c>; null before the start.</summary>
    public static string? Version { get; private set; }

    /// <summary>Starts the environment; does nothing if it is already started.</summary>
    /// <exception cref="IOException">
    /// The start has failed: the message says what is missing (library, huge pages, module, permissions) and how to get it. The caller can
    /// then use another kind of port.
    /// </exception>
    /// <exception cref="InvalidOperationException">It was already started with other options.</exception>
    public static void Start(DpdkOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MemoryMb, 1);
        lock (Control)
        {
            if (_s_options is not null)
            {
                Same(options, _s_options);
                return;
            }
            try
            {
                (Version, _s_options) = (StartOnce(options), options);
                Failure = null;
            }
            catch (IOException e)
            {
                Failure = e.Message;
                throw;
            }
        }
    }

    // EAL can be started only once, so this first checks everything that may be missing.
    private static string StartOnce(DpdkOptions options)
    {
        string version = DpdkLibraries.Require();
        if (options.HugePages)
        {
            HugePages.Require(options.MemoryMb);
        }
        foreach (string device in options.PciDevices)
        {
            PciCard.Require(device);
        }
        if (_s_failure is not null)
        {
            throw new IOException(_s_failure);
        }
        Initialise(options, version);
        return version;
    }

    /// <summary>Whether EAL was started for a card.</summary>
    internal static bool Has(string pciDevice) => _s_options?.PciDevices.Contains(pciDevice, StringComparer.OrdinalIgnoreCase) ?? false;

    /// <summary>Throws an exception if EAL was not started.</summary>
    internal static void RequireStarted()
    {
        if (_s_options is null)
        {
            throw new InvalidOperationException($"DPDK was not started: call {nameof(DpdkEal)}.{nameof(Start)} first");
        }
    }

    private static void Same(DpdkOptions wanted, DpdkOptions started)
    {
        if (wanted with { PciDevices = started.PciDevices, ExtraArguments = started.ExtraArguments } != started
            || !wanted.PciDevices.SequenceEqual(started.PciDevices) || !wanted.ExtraArguments.SequenceEqual(started.ExtraArguments))
        {
            throw new InvalidOperationException("DPDK was already started with other options; a process can start it only once");
        }
    }

    private static void Initialise(DpdkOptions options, string version)
    {
        IReadOnlyList<string> arguments = EalArguments.Make(options, EalArguments.FirstCore(File.ReadAllText("/proc/self/status")));
        EalLog.Begin();
        // EAL keeps pointers to its arguments, so they are never freed; getopt(3) needs a null after the last one.
        byte** native = (byte**)NativeMemory.AllocZeroed((nuint)(arguments.Count + 1), (nuint)sizeof(byte*));
        for (int i = 0; i < arguments.Count; i++)
        {
            native[i] = (byte*)Marshal.StringToCoTaskMemUTF8(arguments[i]);
        }
        int result = -1, error = 0;
        // EAL binds the thread that starts it to a core. So a separate thread is used, which then has nothing else to do.
        var thread = new Thread(() =>
        {
            result = Eal.Init(arguments.Count, native);
            error = result < 0 ? Eal.Error : 0;
        });
        thread.Start();
        thread.Join();
        RemoveDirectory();
        if (result < 0)
        {
            _s_failure =
                $"{version} cannot start ({Eal.Text(error)}): {EalLog.Read()}. {Hint(Environment.UserName == "root")} Arguments: "
                + $"{string.Join(' ', arguments.Skip(1))}";
            throw new IOException(_s_failure);
        }
    }

    // EAL creates a directory for files shared between processes, which are not used here, and never removes it.
    private static void RemoveDirectory()
    {
        string run = Environment.UserName == "root" ? "/var/run" : Environment.GetEnvironmentVariable("XDG_RUNTIME_DIR") ?? "/tmp";
        string directory = $"{run}/dpdk/{EalArguments.FilePrefix}";
        if (Directory.Exists(directory) && !Directory.EnumerateFileSystemEntries(directory).Any())
        {
            Directory.Delete(directory);
        }
    }

    private static string Hint(bool root) =>
        root
            ? "This process cannot try again."
            : "This needs root, or permissions for huge pages and /dev/vfio. This process cannot try again.";
}
