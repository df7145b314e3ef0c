using System.Runtime.InteropServices;
using Skep.Networking.Tests.Dns;

namespace Skep.Networking.Tests;

public sealed class A_daemon_without_capabilities : IDisposable
{
    private const uint CapabilityVersion3 = 0x2008_0522;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-network-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Logs_once_that_it_cannot_mark_sockets()
    {
        var log = new KeptLog();
        await using var network = new NodeNetwork(new() { Directory = _directory.FullName, NodeId = () => "self" }, log);

        // Capabilities belong to a thread, and end with this one.
        await Task.Factory.StartNew(
            () =>
            {
                Assert.Equal(0, SetCapabilities([CapabilityVersion3, 0], new uint[6]));
                network.Start();
                network.Start();
            },
            TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        Assert.Single(log.Lines, static line => line.Contains("SO_MARK", StringComparison.Ordinal));
    }

    [DllImport("libc", EntryPoint = "capset")]
    private static extern int SetCapabilities(uint[] header, uint[] sets);
}
