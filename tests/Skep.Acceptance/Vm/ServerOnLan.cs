using System.Text.RegularExpressions;
using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Vm;

/// <summary>A manager in namespaces, and beside it a <see cref="VirtualMachine"/> that has booted.</summary>
public sealed class ServerOnLan : IAsyncLifetime
{
    // Emulation is ten to twenty times as slow as the real machine.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    private LanCluster? _cluster;

    internal LanCluster Cluster => _cluster!;

    internal VirtualMachine Vm { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Assert.True(VirtualMachine.WhyNot is null, VirtualMachine.WhyNot);
        _cluster = await LanCluster.StartAsync(1);
        Vm = new(_cluster.Lan);
        await Vm.PowerOnAsync();
        string image = Path.Combine(_cluster.Lan.Directory, "echo.tar");
        await using (FileStream tar = File.Create(image))
        {
            ImageTar.BusyboxWith(tar, await EchoServer.PathAsync());
        }
        await Vm.CopyInAsync(image, "echo.tar");
    }

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Waits until a text matches; a timeout shows it, with the server's log.</summary>
    internal Task UntilAsync(string pattern, Func<Task<string>> read)
    {
        string last = "";
        return Wait.Until(
            $"the output matches {pattern}",
            async () =>
            {
                last = await read();
                return Regex.IsMatch(last, pattern);
            },
            async () => $"{last}\n{await Vm.RunAsync("journalctl -u swarmd -u dataplane -n 60 -o cat; ip address")}",
            Timeout);
    }

    /// <summary>Waits for the output of swarmctl on the manager.</summary>
    internal Task UntilPrintsAsync(string pattern, params string[] arguments) =>
        UntilAsync(pattern, async () => (await Cluster.Skep.CtlAsync(arguments)).Output);
}
