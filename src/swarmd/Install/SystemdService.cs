using System.Diagnostics;
using System.Text;
using Skep.Linux;
using Skep.Node;

namespace Swarmd.Install;

/// <summary>The daemon as the systemd unit <c>swarmd.service</c>.</summary>
/// <param name="run">Runs <c>systemctl</c> and <c>journalctl</c>.</param>
internal sealed class SystemdService(Func<string, string[], CancellationToken, Task<(int ExitCode, string Output)>> run) : DaemonService
{
    private const string Unit = "swarmd.service";
    private static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private const string OwnUnit = "/etc/systemd/system/" + Unit;

    // Podman's containers are scopes in machine.slice, which systemd would stop at a shutdown while swarmd is still withdrawing them.
    private const string PodmanOrder = "/etc/systemd/system/libpod-.scope.d/swarmd.conf";

    public override string Name => Unit;

    /// <summary>The unit file for the binaries in a directory.</summary>
    public static string TextFor(string binaries)
    {
        using Stream resource = typeof(SystemdService).Assembly.GetManifestResourceStream(Unit)!;
        using var reader = new StreamReader(resource);
        return reader.ReadToEnd().Replace("/usr/bin/swarmd", binaries + "/swarmd", StringComparison.Ordinal);
    }

    public override async Task<bool> DefineAsync(string binaries, CancellationToken ct)
    {
        string text = TextFor(binaries);
        bool changes;
        if (binaries != InstalledBinaries.LocalDirectory)
        {
            // The package has its own unit, which a unit from an earlier installation would override.
            changes = File.Exists(OwnUnit);
            File.Delete(OwnUnit);
        }
        else if (changes = !(File.Exists(OwnUnit) && File.ReadAllText(OwnUnit) == text))
        {
            WholeFile.Write(OwnUnit, Encoding.UTF8.GetBytes(text), WholeFile.Public);
        }
        Directory.CreateDirectory(Path.GetDirectoryName(PodmanOrder)!);
        WholeFile.Write(PodmanOrder, Encoding.UTF8.GetBytes($"[Unit]\nBefore={Unit}\n"), WholeFile.Public);
        await SystemctlAsync(["daemon-reload"], ct);
        return changes;
    }

    public override async Task<bool> RunsAsync(CancellationToken ct) =>
        (await run("systemctl", ["is-active", "--quiet", Unit], ct)).ExitCode == 0;

    public override async Task StartAsync(string binaries, CancellationToken ct)
    {
        bool wasEnabled = await ShowAsync("UnitFileState", ct) == "enabled";
        await SystemctlAsync(["enable", "--quiet", Unit], ct);
        await SystemctlAsync(["stop", Unit], ct);
        // Until the new start begins, systemd would report the state and the restarts of an earlier attempt. The command fails for a unit
        // that is not loaded, which has neither.
        _ = await run("systemctl", ["reset-failed", Unit], ct);
        string since = FormattableString.Invariant($"--since=@{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000m:0.000}");
        await SystemctlAsync(["start", "--no-block", Unit], ct);
        long began = Stopwatch.GetTimestamp();
        while (await ShowAsync("ActiveState", ct) is var state and not "active")
        {
            // The unit restarts a daemon that exits.
            bool hasFailed = state == "failed" || await ShowAsync("NRestarts", ct) is not ("0" or "");
            if (!hasFailed && Stopwatch.GetElapsedTime(began) < StartWithin)
            {
                await Task.Delay(Pause, ct);
                continue;
            }
            string said = (await run("journalctl", ["-u", Unit, since, "-n", "20", "-o", "cat", "--no-pager"], ct)).Output;
            string what = hasFailed ? "swarmd failed to start"
                : $"swarmd is not ready after {StartWithin.TotalMinutes:0} minutes, and keeps trying";
            if (hasFailed && !wasEnabled)
            {
                // A first installation that failed must not keep restarting, nor start with the machine.
                await SystemctlAsync(["disable", "--now", "--quiet", Unit], ct);
                what += ", and its service stays disabled";
            }
            throw new NodeStartException($"{what}. Its last log lines:\n{said}\nFull log: journalctl -u swarmd");
        }
    }

    public override async Task RemoveAsync(CancellationToken ct)
    {
        _ = await run("systemctl", ["disable", "--now", "--quiet", Unit], ct);
        File.Delete(OwnUnit);
        if (File.Exists(PodmanOrder))
        {
            File.Delete(PodmanOrder);
        }
        await SystemctlAsync(["daemon-reload"], ct);
    }

    private async Task<string> ShowAsync(string property, CancellationToken ct) =>
        (await run("systemctl", ["show", "--value", "--property", property, Unit], ct)).Output;

    private async Task SystemctlAsync(string[] arguments, CancellationToken ct)
    {
        if (await run("systemctl", arguments, ct) is (not 0, var output))
        {
            throw new NodeStartException($"`systemctl {string.Join(' ', arguments)}` failed: {output}");
        }
    }
}
