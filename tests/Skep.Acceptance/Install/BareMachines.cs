using System.Diagnostics;
using System.Globalization;

namespace Skep.Acceptance.Install;

/// <summary>
/// Debian 12 machines as an administrator gets them: systemd, sshd and sudo, and nothing of Skep. Each has processes, files and an address
/// of its own; they reach each other and this machine, and nothing else. They end with this object, or with the test run.
/// </summary>
internal sealed class BareMachines : IAsyncDisposable
{
    /// <summary>The user that logs in by <see cref="Key"/>, and may do everything by <c>sudo</c> without a password.</summary>
    public const string User = "admin";

    private const string Debootstrap = "/usr/sbin/debootstrap";
    private static readonly string Script = Path.Combine(Repository.Root, "tests/Skep.Acceptance/Install/bare-machines.sh");

    // Installing Debian takes minutes, so all machines of a run begin with one copy. Its process ends when this one does, and removes it.
    private static readonly Lazy<Task<string>> Base = new(MakeBaseAsync);
    private static Process? _baseKeeper;

    private readonly Process _keeper;

    private BareMachines(Process keeper, string directory, IReadOnlyList<BareMachine> all) =>
        (_keeper, Directory, All) = (keeper, directory, all);

    public IReadOnlyList<BareMachine> All { get; }

    /// <summary>The file with the private key for ssh.</summary>
    public string Key => Path.Combine(Directory, "key");

    /// <summary>The variables with which a program finds an <c>ssh</c> and <c>scp</c> that use both files.</summary>
    public IReadOnlyDictionary<string, string> Variables =>
        new Dictionary<string, string> { ["PATH"] = $"{Directory}:{Environment.GetEnvironmentVariable("PATH")}" };

    private string Directory { get; }

    public BareMachine this[int index] => All[index];

    /// <summary>Starts machines, and waits until they take logins. Skips the test where there can be none.</summary>
    public static async Task<BareMachines> StartAsync(int count = 1)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a bare machine has namespaces of its own, which needs root");
        Assert.SkipUnless(File.Exists(Debootstrap), $"there is no {Debootstrap} (Debian: debootstrap)");
        string system = await SystemAsync();
        string directory = NewDirectory();
        (Process keeper, List<string> said) = await StartKeeperAsync(
            "start", system, directory, count.ToString(CultureInfo.InvariantCulture));
        var machines = new BareMachines(
            keeper, directory, [.. said.Select(line => line.Split(' ')).Select(parts => new BareMachine(parts[0], parts[1]))]);
        try
        {
            foreach (BareMachine machine in machines.All)
            {
                await Wait.Until(
                    $"{machine.Address} takes logins",
                    async () => (await machine.RunAsync("systemctl is-active ssh")).Exit == 0,
                    async () => (await machine.RunAsync("systemctl status")) is var said ? said.Output + said.Errors : "");
            }
        }
        catch
        {
            await machines.DisposeAsync();
            throw;
        }
        return machines;
    }

    public async ValueTask DisposeAsync()
    {
        _keeper.StandardInput.Close();
        await _keeper.WaitForExitAsync(CancellationToken.None);
        _keeper.Dispose();
    }

    private static async Task<string> SystemAsync()
    {
        try
        {
            return await Base.Value.WaitAsync(TestContext.Current.CancellationToken);
        }
        catch (InvalidOperationException e)
        {
            // A mirror that is away says nothing about Skep.
            Assert.Skip($"Debian could not be installed: {e.Message}");
            throw;
        }
    }

    private static async Task<string> MakeBaseAsync()
    {
        // Who works on these tests keeps one: bare-machines.sh says how.
        if (Environment.GetEnvironmentVariable("SKEP_BARE_BASE") is { Length: > 0 } kept)
        {
            return kept;
        }
        string directory = NewDirectory();
        (_baseKeeper, _) = await StartKeeperAsync("base", directory);
        return Path.Combine(directory, "base");
    }

    private static string NewDirectory() => System.IO.Directory.CreateTempSubdirectory("skep-bare-").FullName;

    /// <summary>Starts the script, and returns what it wrote before it was ready. It cleans up when its input is closed.</summary>
    private static async Task<(Process Keeper, List<string> Said)> StartKeeperAsync(params string[] arguments)
    {
        Process keeper = Process.Start(
            new ProcessStartInfo(Script, arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        var said = new List<string>();
        while (await keeper.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line == "ready")
            {
                return (keeper, said);
            }
            said.Add(line);
        }
        await keeper.WaitForExitAsync();
        throw new InvalidOperationException($"{Script} {string.Join(' ', arguments)} ended with {keeper.ExitCode}; it says why above");
    }
}

/// <summary>One of the <see cref="BareMachines"/>.</summary>
/// <param name="Address">Its IPv4 address, which the others and this machine reach.</param>
/// <param name="Pid">The id that its first process has outside.</param>
internal sealed record BareMachine(string Address, string Pid)
{
    /// <summary>Runs a line of shell as root.</summary>
    /// <param name="command">The line.</param>
    /// <param name="online">Whether it has this machine's network instead of its own, as <c>apt</c> needs to reach a mirror.</param>
    /// <param name="timeout">When it must have ended; a minute where none is given.</param>
    public Task<Said> RunAsync(string command, bool online = false, TimeSpan? timeout = null)
    {
        string[] network = online ? [] : ["--net"];
        return Shell.RunAsync(
            "nsenter",
            [
                "--target", Pid, "--mount", "--uts", "--ipc", "--pid", "--cgroup", "--root", "--wd", .. network,
                "env", "-i", "HOME=/root", "LC_ALL=C.UTF-8", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                "/bin/sh", "-c", command,
            ],
            timeout: timeout);
    }

    /// <summary>Copies a file of this machine there, with its mode.</summary>
    public void CopyIn(string file, string to)
    {
        string target = $"/proc/{Pid}/root{to}";
        System.IO.Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        File.Copy(file, target, overwrite: true);
    }
}
