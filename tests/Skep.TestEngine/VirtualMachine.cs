using System.Diagnostics;
using System.Net;

namespace Skep.TestEngine;

/// <summary>
/// The Debian server that eng/vm.sh builds, emulated by QEMU on the switch of a <see cref="Lan"/>. It has an IOMMU, and a second network
/// card without an address. It ends with the LAN.
/// </summary>
public sealed class VirtualMachine(Lan lan)
{
    public const string Name = "server", SpareCard = "0000:00:06.0", SpareMac = "02:00:00:00:00:33";

    private static readonly string Image = Path.Combine(ProgramCache.Directory, "vm-trixie");
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private Process? _qemu;

    public static IPAddress Address { get; } = IPAddress.Parse("192.0.2.50");

    public static string? WhyNot => Directory.Exists(Image) ? null : $"there is no {Image}: ./test --vm builds it";

    /// <summary>The options of ssh and scp that log in as root.</summary>
    public static string[] Login =>
    [
        "-F", "none", "-i", Path.Combine(Image, "key"), "-oUser=root", "-oBatchMode=yes", "-oStrictHostKeyChecking=no",
        "-oUserKnownHostsFile=/dev/null", "-oLogLevel=ERROR",
    ];

    private string Disk => Path.Combine(lan.Directory, "vm.qcow2");

    private string Console => Path.Combine(lan.Directory, "vm.console");

    // A login takes the emulator seconds, so all commands of one boot share a connection.
    private string[] Shared => [.. Login, $"-oControlPath={lan.Directory}/ssh-{_qemu?.Id}", "-oControlMaster=auto", "-oControlPersist=yes"];

    /// <summary>Boots, and waits until all services have started.</summary>
    public async Task PowerOnAsync()
    {
        if (!File.Exists(Disk))
        {
            await Tool.RunAsync("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", Path.Combine(Image, "disk"), Disk);
            await lan.SwitchNamespaces.RunAsync(
                "for tap in tap0 tap1; do ip tuntap add $tap mode tap; ip link set $tap master switch up; done");
        }
        string[] command =
        [
            .. lan.SwitchNamespaces.Wrapper, "qemu-system-x86_64", "-machine", "q35", "-accel", "tcg", "-cpu", "Nehalem", "-smp", "2",
            "-m", "3072", "-nodefaults", "-display", "none", "-no-reboot", "-serial", $"file:{Console}",
            "-kernel", Path.Combine(Image, "kernel"), "-initrd", Path.Combine(Image, "initrd"),
            "-append", "root=/dev/vda ro console=ttyS0 mitigations=off intel_iommu=on iommu=pt",
            "-device", "intel-iommu,intremap=on", "-device", "virtio-rng-pci", "-drive", $"file={Disk},if=virtio",
            "-netdev", "tap,id=n0,ifname=tap0,script=no,downscript=no", "-device", "virtio-net-pci,netdev=n0,mac=02:00:00:00:00:32",
            "-netdev", "tap,id=n1,ifname=tap1,script=no,downscript=no",
            "-device", $"virtio-net-pci,netdev=n1,mac={SpareMac},addr=6,disable-legacy=on,iommu_platform=on",
        ];
        _qemu = Process.Start(command[0], command[1..]);
        long start = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(2));
        string[] login = Ssh("true");
        while (await Tool.TryAsync(login[0], login[1..]) is (false, var errors))
        {
            if (_qemu.HasExited || Stopwatch.GetElapsedTime(start) > Timeout)
            {
                throw new TimeoutException($"the VM takes no logins: {errors}\n{string.Join('\n', File.ReadLines(Console).TakeLast(40))}");
            }
            await timer.WaitForNextTickAsync();
        }
        await RunAsync("systemctl is-system-running --wait || true");
    }

    /// <summary>Shuts down as for a reboot, and stays off.</summary>
    public async Task ShutDownAsync()
    {
        await RunAsync("systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl reboot");
        await _qemu!.WaitForExitAsync().WaitAsync(Timeout);
        _qemu.Dispose();
    }

    /// <summary>What the VM has not written to its disk is lost.</summary>
    public Task CutPowerAsync() => Tool.EndAsync(_qemu);

    /// <summary>Runs a shell script as root, and returns its output and errors.</summary>
    /// <exception cref="InvalidOperationException">One of its commands failed.</exception>
    public Task<string> RunAsync(string script) => Tool.OutputAsync(Ssh($"set -e; exec 2>&1\n{script}")).WaitAsync(Timeout);

    public Task CopyInAsync(string file, string to) =>
        Tool.OutputAsync([.. lan.Outside.Wrapper, "scp", .. Shared, file, $"{Address}:{to}"]).WaitAsync(Timeout);

    private string[] Ssh(string script) => [.. lan.Outside.Wrapper, "ssh", "-n", "-oConnectTimeout=30", .. Shared, $"{Address}", script];
}
