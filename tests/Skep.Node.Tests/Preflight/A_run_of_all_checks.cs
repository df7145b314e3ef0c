using System.Net;
using System.Net.Sockets;
using Skep.Node.Preflight;
using Skep.Node.Preflight.Facts;

namespace Skep.Node.Tests.Preflight;

public sealed class A_run_of_all_checks : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-preflight-");

    private NodeOptions Options => new()
    {
        StateDirectory = _directory.FullName,
        ControlSocket = Path.Combine(_directory.FullName, "swarm.sock"),
        EngineAddress = "unix://" + Path.Combine(_directory.FullName, "no-engine.sock"),
        RemoteApi = "127.0.0.1:4242",
    };

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Tells_every_result_in_the_same_order_and_leaves_nothing_behind()
    {
        IReadOnlyList<CheckResult> results = await PreflightRun.RunAsync(Options, [], TestContext.Current.CancellationToken);

        Assert.Equal(PreflightRun.Names, results.Select(static result => result.Name));
        Assert.Empty(_directory.EnumerateFileSystemInfos());
    }

    [Fact]
    public async Task Leaves_out_what_is_to_be_ignored()
    {
        IReadOnlyList<CheckResult> results = await PreflightRun.RunAsync(
            Options with { RemoteApi = "192.0.2.250:4242" }, ["address"], TestContext.Current.CancellationToken);

        Assert.Equal(
            "ok    address: skipped (--ignore-check)", results.Single(static result => result.Name == "address").ToLine());
    }

    [Fact]
    public async Task Refuses_to_ignore_what_there_is_not() => Assert.Equal(
        "--ignore-check prot: no such check; expected one of cluster, address, port, join, clock, rights, engine, network, firewall, "
        + "resources, space, disk, cgroup, dns",
        (await Assert.ThrowsAsync<NodeStartException>(
            () => PreflightRun.RunAsync(Options, ["port", "prot"], TestContext.Current.CancellationToken))).Message);

    [Fact]
    public void Finds_who_has_a_port()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;

        PortHolder? holder = PortHolders.Find(new IPEndPoint(IPAddress.Any, port), "no such file");

        Assert.Equal((Environment.ProcessId, Environment.UserName), (holder?.Pid, holder?.User));
        Assert.Null(PortHolders.Find(new IPEndPoint(IPAddress.Parse("127.0.0.2"), port), "no such file"));
    }

    [Theory]
    [InlineData("0100007F:1092", "127.0.0.1", 4242)]
    [InlineData("00000000000000000000000001000000:1F90", "::1", 8080)]
    public void Reads_the_kernels_addresses(string text, string address, int port) =>
        Assert.Equal(new IPEndPoint(IPAddress.Parse(address), port), PortHolders.ParseEndpoint(text));
}
