namespace Skep.Acceptance.Coordination;

/// <summary>A manager that was told to take passwords from other machines without TLS.</summary>
public sealed class Passwords_in_clear
{
    [Fact]
    public async Task Are_warned_of_at_each_start()
    {
        await using SkepServers servers = await SkepServers.StartAsync(1, ["--coordination-insecure"]);
        Daemon manager = servers.Daemons[0];
        string warning =
            $"--coordination-insecure: serving clients on {servers.Connect} without TLS; passwords and data "
            + "are sent in plaintext";
        Assert.Equal(1, manager.Log.Split(warning).Length - 1);

        await manager.KillAsync();
        manager.Start();
        await Wait.Until("it warns again", () => manager.Log.Split(warning).Length - 1 == 2);
    }
}
