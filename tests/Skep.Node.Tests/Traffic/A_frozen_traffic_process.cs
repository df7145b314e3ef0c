using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Skep.Node.Traffic;

namespace Skep.Node.Tests.Traffic;

public sealed class A_frozen_traffic_process : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-traffic-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Is_given_up_with_the_reason_when_it_should_drain()
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        var time = new FakeTimeProvider();
        using var silent = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        silent.Bind(new UnixDomainSocketEndPoint(Path.Combine(_directory.FullName, TrafficSocket.FileName)));
        silent.Listen();
        using RunningProcess? process =
            await RunningProcess.TryConnectAsync(new(_directory.FullName, new(), time), TrafficSocket.FileName, ct);

        Task<string?> retiring = process!.RetireAsync(ct);
        await Poll.UntilAsync("it is given up", () =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return retiring.IsCompleted;
        });

        Assert.Equal("it has not responded for 10 s", await retiring);
    }
}
