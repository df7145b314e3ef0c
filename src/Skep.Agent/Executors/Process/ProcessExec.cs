using System.Diagnostics;
using System.Globalization;
using System.Text;
using Skep.V1;

namespace Skep.Agent.Executors.Process;

/// <summary>
/// A command that runs in a process task's context: its cgroup, mount namespace, user and privileges. It enters them with util-linux tools,
/// which every distribution has.
/// </summary>
internal sealed class ProcessExec : IExecProcess
{
    // Join the cgroups first, so that the command ends with the task; then attach the terminal, if there is one.
    private const string Script =
        """
        while [ "$1" != -- ]; do echo $$ > "$1" || exit 126; shift; done; shift
        if [ -n "$SKEP_TERMINAL" ]; then exec <"$SKEP_TERMINAL" >"$SKEP_TERMINAL" 2>&1; fi
        unset SKEP_TERMINAL; exec "$@"
        """;

    // The commands before this one run as root, so they must not see the task's PATH or LD_PRELOAD. Its variables arrive under other names.
    private const string InDirectory =
        """
        skep_i=0
        while eval "skep_v=\${SKEP_ENV_$skep_i-}"; [ -n "$skep_v" ]; do
          command export -- "$skep_v" 2>/dev/null; unset "SKEP_ENV_$skep_i"; skep_i=$((skep_i + 1))
        done
        cd "$0" && exec "$@"
        """;

    private const int PieceBytes = 64 * 1024;

    private readonly System.Diagnostics.Process _process;
    private readonly Terminal? _terminal;

    private ProcessExec(System.Diagnostics.Process process, Terminal? terminal) => (_process, _terminal) = (process, terminal);

    /// <param name="pid">The task's own process.</param>
    /// <param name="request">What to run.</param>
    /// <param name="user">A different user; null for the task's own.</param>
    /// <exception cref="TaskRejectedException">It cannot be started.</exception>
    public static ProcessExec Start(int pid, ExecRequest request, TaskUser? user)
    {
        Terminal? terminal = request.Terminal is { } size ? Terminal.Open(size) : null;
        try
        {
            var task = RunningProcess.Read(pid);
            var start = new ProcessStartInfo("/bin/sh")
            {
                RedirectStandardInput = terminal is null,
                RedirectStandardOutput = terminal is null,
                RedirectStandardError = terminal is null,
                WorkingDirectory = "/",
            };
            string[] words =
            [
                "-c", Script, "sh", .. task.CgroupFiles, "--",
                .. terminal is null ? (string[])[] : ["setsid", "--ctty"],
                .. SignalWords(),
                .. task.EnterWords(user),
                "/bin/sh", "-c", InDirectory, request.Dir.Length > 0 ? request.Dir : task.Directory, .. request.Command,
            ];
            foreach (string word in words)
            {
                start.ArgumentList.Add(word);
            }

            start.Environment.Clear();
            start.Environment["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
            foreach ((int index, string variable) in task.Environment.Concat(request.Env).Index())
            {
                start.Environment[$"SKEP_ENV_{index}"] = variable.Contains('=') ? variable : $"{variable}=";
            }

            if (terminal is not null)
            {
                start.Environment.TryAdd("TERM", "xterm");
                start.Environment["SKEP_TERMINAL"] = terminal.Path;
            }

            return new ProcessExec(System.Diagnostics.Process.Start(start)!, terminal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or System.ComponentModel.Win32Exception)
        {
            terminal?.Dispose();
            throw new TaskRejectedException($"the command cannot be started in the context of process {pid}: {e.Message}", e);
        }
    }

    public async Task<int> ReadAsync(Func<bool, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken ct)
    {
        // One chunk at a time, from either stream.
        using var turn = new SemaphoreSlim(1);
        async Task CopyAsync(Func<Memory<byte>, CancellationToken, ValueTask<int>> readPiece, bool isError)
        {
            byte[] piece = new byte[PieceBytes];
            int read;
            while ((read = await readPiece(piece, ct)) > 0)
            {
                await turn.WaitAsync(ct);
                try
                {
                    await write(isError, piece.AsMemory(0, read));
                }
                finally
                {
                    turn.Release();
                }
            }
        }

        await (_terminal is not null
            ? CopyAsync(_terminal.ReadAsync, isError: false)
            : Task.WhenAll(
                CopyAsync(_process.StandardOutput.BaseStream.ReadAsync, isError: false),
                CopyAsync(_process.StandardError.BaseStream.ReadAsync, isError: true)));
        await _process.WaitForExitAsync(ct);
        return _process.ExitCode;
    }

    public Task WriteAsync(ReadOnlyMemory<byte> input, CancellationToken ct) =>
        _terminal?.WriteAsync(input, ct) ?? _process.StandardInput.BaseStream.WriteAsync(input, ct).AsTask();

    public async Task EndInputAsync(CancellationToken ct)
    {
        if (_terminal is null)
        {
            _process.StandardInput.Close();
        }
        else
        {
            await WriteAsync(new byte[] { 4 }, ct); // Ctrl-D
        }
    }

    public Task ResizeAsync(TerminalSize size, CancellationToken ct)
    {
        _terminal?.Resize(size);
        return Task.CompletedTask;
    }

    public Task SignalAsync(string signal, CancellationToken ct)
    {
        if (!_process.HasExited)
        {
            HostProcess.Signal(_process.Id, signal);
        }

        return Task.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }

        _process.Dispose();
        _terminal?.Dispose();
    }

    // A daemon that a shell started in the background ignores interrupts, and its children would inherit that.
    private static string[] SignalWords()
    {
        const ulong InterruptAndQuit = 0b110;
        string ignored = RunningProcess.StatusOf("self")["SigIgn"];
        return (ulong.Parse(ignored, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & InterruptAndQuit) != 0
            ? ["env", "--default-signal"]
            : [];
    }
}

/// <summary>The context of a running process that an exec command inherits.</summary>
/// <param name="Status">The lines of its status file.</param>
/// <param name="Environment">Its variables, as <c>NAME=VALUE</c>.</param>
/// <param name="Directory">Its working directory.</param>
/// <param name="CgroupFiles">The files to which a process writes its pid to join the same cgroups.</param>
internal sealed record RunningProcess(
    int Pid, IReadOnlyDictionary<string, string> Status, string[] Environment, string Directory, string[] CgroupFiles)
{
    private const string Cgroups = "/sys/fs/cgroup";

    public static RunningProcess Read(int pid)
    {
        string own = $"/proc/{pid}";
        Dictionary<string, string> status = StatusOf($"{pid}");
        string[] environment = Encoding.UTF8.GetString(File.ReadAllBytes($"{own}/environ")).Split(
            '\0', StringSplitOptions.RemoveEmptyEntries);
        string directory = new FileInfo($"{own}/cwd").LinkTarget ?? "/";

        // A command inherits the daemon's cgroups. Without root the task is in those too, and their files cannot be written.
        IEnumerable<string> cgroups = File.ReadLines($"{own}/cgroup").Except(File.ReadLines("/proc/self/cgroup"));
        return new(pid, status, environment, directory, [.. cgroups.Select(FileOf).OfType<string>()]);
    }

    /// <summary>The lines of a process's status file.</summary>
    public static Dictionary<string, string> StatusOf(string process) => File.ReadLines($"/proc/{process}/status")
        .Select(static l => l.Split(':', 2)).ToDictionary(static p => p[0], static p => p[1].Trim(), StringComparer.Ordinal);

    /// <summary>The command prefix that enters its namespaces and, if this process is root, assumes its user and privileges.</summary>
    /// <param name="other">A different user than its own.</param>
    public string[] EnterWords(TaskUser? other)
    {
        string[] differ = [.. new[] { ("mnt", "--mount"), ("uts", "--uts") }.Where(Differs).Select(static n => n.Item2)];
        string[] enter = differ.Length == 0 ? [] : ["nsenter", $"--target={Pid}", .. differ];
        if (!System.Environment.IsPrivilegedProcess)
        {
            return enter;
        }

        string[] groups = other is null
            ? Status["Groups"].Split(' ', StringSplitOptions.RemoveEmptyEntries)
            : [.. other.Groups.Select(static g => g.ToString(CultureInfo.InvariantCulture))];
        ulong bounds = ulong.Parse(Status["CapBnd"], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        IEnumerable<string> kept = Enumerable.Range(0, 64).Where(c => (bounds >> c & 1) != 0).Select(static c => $",+cap_{c}");
        string uid = other?.Uid.ToString(CultureInfo.InvariantCulture) ?? Status["Uid"].Split('\t')[0];
        string[] restrict =
        [
            "setpriv",
            $"--regid={other?.Gid.ToString(CultureInfo.InvariantCulture) ?? Status["Gid"].Split('\t')[0]}",
            groups.Length == 0 ? "--clear-groups" : $"--groups={string.Join(',', groups)}",
            $"--bounding-set=-all{string.Concat(kept)}",
            .. Status.GetValueOrDefault("NoNewPrivs") == "1" ? (string[])["--no-new-privs"] : [],
        ];
        if (enter.Length == 0 || uid == "0")
        {
            return [.. enter, .. restrict, $"--reuid={uid}", "--inh-caps=-all", "--"];
        }

        // A task's mounts can replace any program, so nsenter itself changes the user. It inherits the capabilities that it needs for that.
        return
        [
            "setpriv", "--inh-caps=+sys_admin,+sys_chroot,+sys_ptrace,+setuid", .. restrict, .. enter, $"--setuid={uid}",
            "setpriv", "--inh-caps=-all", "--",
        ];
    }

    private bool Differs((string Kind, string Flag) space) =>
        new FileInfo($"/proc/{Pid}/ns/{space.Kind}").LinkTarget != new FileInfo($"/proc/self/ns/{space.Kind}").LinkTarget;

    // 0::/skep/x (version 2), or 4:memory:/skep/x (version 1).
    private static string? FileOf(string line)
    {
        string[] parts = line.Split(':', 3);
        string path = parts[2].TrimEnd('/');
        string[] places = parts[1].Length == 0 ? ["", "/unified"] : ["/" + parts[1].Replace("name=", "", StringComparison.Ordinal)];
        return path.Length == 0 ? null : places.Select(p => $"{Cgroups}{p}{path}/cgroup.procs").FirstOrDefault(File.Exists);
    }
}
