using System.Globalization;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Skep.Coordination.Client;

namespace Skep.Acceptance.Coordination;

/// <summary>Clients that connect in thousands, say nothing, and leave.</summary>
public sealed partial class Silent_crowds
{
    private const int Crowd = 5_000;
    private const int MaxMiB = 40;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Cost_little_memory_and_do_not_delay_active_clients()
    {
        await using SkepServers servers = await SkepServers.StartAsync(1);
        int pid = servers.Daemons[0].Pid;
        await using CoordinationClient other = await CoordinationClient.ConnectAsync(
            servers.Connect, TestContext.Current.CancellationToken);
        await other.CreateAsync("/asked");
        int before = Posix.ResidentMiB(pid);

        string[] server = servers.Connect.Split(':');
        var crowd = new List<TcpClient>();
        try
        {
            while (crowd.Count < Crowd)
            {
                crowd.Add(new TcpClient());
                await crowd[^1].ConnectAsync(
                    server[0], int.Parse(server[1], CultureInfo.InvariantCulture), TestContext.Current.CancellationToken);
                if (crowd.Count % 100 == 0)
                {
                    await other.SetDataAsync("/asked", new byte[crowd.Count]).WaitAsync(Timeout);
                }
            }
            await Wait.Until("all are connected", async () => await ConnectionsAsync(servers) > Crowd, servers.LogsAsync);
            await other.SetDataAsync("/asked", new byte[1]).WaitAsync(Timeout);
            Assert.InRange(Posix.ResidentMiB(pid) - before, -before, MaxMiB);
        }
        finally
        {
            crowd.ForEach(static c => c.Dispose());
        }
        await Wait.Until("the server has let go of them", async () => await ConnectionsAsync(servers) < 10, servers.LogsAsync);
        Assert.Equal(1, (await other.GetDataAsync("/asked")).Data.Length);
    }

    private static async Task<int> ConnectionsAsync(SkepServers servers) =>
        int.Parse(Connections().Match(await Judges.SrvrAsync(servers.Connect)).Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex("Connections: (\\d+)")]
    private static partial Regex Connections();
}
