using System.Runtime.InteropServices;
using System.Text;
using Skep.Api;
using Skep.Networking.Firewalls;
using Skep.Node.Preflight;
using Skep.V1;

namespace Skep.Node.Diagnosis;

/// <summary>
/// Collects this node's part of a bug report. It reads no specs, no output of tasks, no keys and no settings file. A source that fails
/// leaves its error in place of its text.
/// </summary>
internal sealed class NodeDiagnostics(NodeOptions options, RecentLog log)
{
    /// <summary>Of a longer text, the end is kept.</summary>
    public const int MaxFileBytes = 256 * 1024;

    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    public Task<DiagnosticFile[]> CollectAsync(CancellationToken ct) => Task.WhenAll(
        FileAsync("machine.txt", DescribeMachineAsync(ct)),
        FileAsync("preflight.txt", PreflightAsync(ct)),
        FileAsync("swarmd.log", Task.FromResult(log.Read())),
        FileAsync("journal.log", ReadJournalAsync(ct)),
        FileAsync(
            "network.txt",
            RunAsync(["ip -details -statistics address", "ip rule", "ip -6 rule", "ip route show table all", "ss -lntu"], ct)),
        FileAsync("neighbors.txt", RunAsync(["ip neighbor", "bridge fdb"], ct)),
        FileAsync("firewall.txt", RunAsync(["iptables-save", "nft --terse list ruleset", .. HostFirewall.CommandsForOwnSets], ct)));

    // It begins at a whole line, because the managers would not recognize the rest of a secret.
    private static async Task<DiagnosticFile> FileAsync(string name, Task<string> text)
    {
        byte[] all = Encoding.UTF8.GetBytes(await text);
        if (all.Length <= MaxFileBytes)
        {
            return new() { Name = name, Text = await text };
        }
        int start = Array.IndexOf(all, (byte)'\n', all.Length - MaxFileBytes);
        return new() { Name = name, Text = $"(the beginning is omitted){Encoding.UTF8.GetString(start < 0 ? [] : all[start..])}" };
    }

    private static async Task<string> DescribeMachineAsync(CancellationToken ct) =>
        $"Skep {SkepMark.Version} on {RuntimeInformation.OSDescription}, at {DateTime.UtcNow:u}\n\n"
        + await RunAsync(["uname -srvm", "cat /proc/uptime /proc/loadavg /proc/meminfo", "df -hl -x overlay -x tmpfs"], ct);

    // It also has the daemon's earlier runs, and so the reason for a crash.
    private static async Task<string> ReadJournalAsync(CancellationToken ct) => Directory.Exists("/run/systemd/system")
        ? await RunAsync(["journalctl --unit swarmd --lines 2000 --output short-iso --no-pager"], ct)
        : "This machine does not run systemd.\n";

    private static async Task<string> RunAsync(string[] commands, CancellationToken ct) =>
        string.Concat(await Task.WhenAll(commands.Select(async command => $"$ {command}\n{await OutputOfAsync(command, ct)}\n\n")));

    private static async Task<string> OutputOfAsync(string command, CancellationToken ct)
    {
        try
        {
            string[] words = command.Split(' ');
            return (await SystemCommand.TryAsync(words[0], words[1..], CancellationToken.None).WaitAsync(CommandTimeout, ct)).Output;
        }
        catch (Exception e) when (e is NodeStartException or TimeoutException)
        {
            return e.Message;
        }
    }

    private async Task<string> PreflightAsync(CancellationToken ct)
    {
        try
        {
            IReadOnlyList<CheckResult> results = await PreflightRun.RunAsync(options, [ClusterCheck.Name], withRare: true, ct);
            return string.Concat(results.Where(static r => r.Name != ClusterCheck.Name).Select(static result => result.ToLine() + "\n"));
        }
        catch (NodeStartException e)
        {
            return e.Message;
        }
    }
}
