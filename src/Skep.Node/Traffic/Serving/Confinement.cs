using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Skep.Linux;

namespace Skep.Node.Traffic.Serving;

/// <summary>
/// Runs the traffic process as a user of its own, who cannot open the state directory, the control socket or the engine's socket.
/// Capabilities belong to threads, so one thread keeps the capability to mark sockets, and marks them for the others.
/// </summary>
internal sealed partial class Confinement : IDisposable
{
    // Debian and systemd assign this ID to nobody, and user namespaces usually map it.
    private const string User = "65533:65533";
    private const uint NetAdmin = 1 << 12, NetRaw = 1 << 13;

    private readonly BlockingCollection<Action> _actions = [];

    /// <summary>Why the process is still root; null if it is not.</summary>
    public string? WhyRoot { get; private set; }

    public static Confinement Enter()
    {
        var confinement = new Confinement();
        new Thread(confinement.RunActions) { IsBackground = true, Name = "marks" }.Start();
        if (Environment.IsPrivilegedProcess)
        {
            confinement.WithCapabilityAsync(() => confinement.WhyRoot = GiveUpRoot()).GetAwaiter().GetResult();
        }
        return confinement;
    }

    public Task WithCapabilityAsync(Action action)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _actions.Add(() =>
        {
            try
            {
                action();
                done.SetResult();
            }
            catch (Exception e)
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    // The thread may still be reading the collection, which holds no resources.
    public void Dispose() => _actions.CompleteAdding();

    private static string? GiveUpRoot()
    {
        // A build that is not native loads its libraries as it needs them.
        string[] libraries =
            RuntimeFeature.IsDynamicCodeSupported ? [AppContext.BaseDirectory, RuntimeEnvironment.GetRuntimeDirectory()] : [];
        if (libraries.FirstOrDefault(IsPrivate) is { } unreadable)
        {
            return $"other users cannot read {unreadable}; use the released binaries";
        }
        const int KeepCapabilities = 8;
        _ = Control(KeepCapabilities, 1, 0, 0, 0);
        try
        {
            Privileges.GiveUp(User);
        }
        catch (NodeStartException)
        {
            return $"it cannot become user {User}; give swarmd the capabilities SETUID and SETGID";
        }

        // Since Linux 5.17, marks need no right to change links and firewall rules.
        uint kept = Environment.OSVersion.Version >= new Version(5, 17) ? NetRaw : NetRaw | NetAdmin;

        // A daemon without these capabilities has no data path, and its router needs no marks.
        return TryKeepOnly(kept) || TryKeepOnly(0) ? null : throw Libc.Failed("drop capabilities");
    }

    private static bool IsPrivate(string directory) => !File.GetUnixFileMode(directory).HasFlag(UnixFileMode.OtherExecute)
        || (Path.GetDirectoryName(directory) is { } parent && IsPrivate(parent));

    // capset(2): a header with the version and the thread, then two sets of the effective, permitted and inheritable capabilities.
    private static bool TryKeepOnly(uint capabilities) => SetCapabilities([0x2008_0522, 0], [capabilities, capabilities, 0, 0, 0, 0]) == 0;

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Control(int option, nuint first, nuint second, nuint third, nuint fourth);

    [LibraryImport("libc", EntryPoint = "capset", SetLastError = true)]
    private static partial int SetCapabilities(ReadOnlySpan<uint> header, ReadOnlySpan<uint> sets);

    private void RunActions()
    {
        foreach (Action action in _actions.GetConsumingEnumerable())
        {
            action();
        }
    }
}
