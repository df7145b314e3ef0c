namespace Skep.Acceptance.Install;

/// <summary>The machines that the other tests of this directory install on.</summary>
public sealed class Bare_machines
{
    [Fact]
    public async Task Reach_each_other_and_take_logins()
    {
        await using BareMachines machines = await BareMachines.StartAsync(2);
        string there = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(there, "from outside");
            machines[1].CopyIn(there, "/srv/sent/file");
        }
        finally
        {
            File.Delete(there);
        }

        Said login = await Shell.RunAsync(
            "env",
            ["ssh", $"{BareMachines.User}@{machines[1].Address}", "sudo id -u; hostname; sudo cat /srv/sent/file"],
            environment: machines.Variables);
        Said neighbour = await machines[0].RunAsync($"bash -c 'head -c 7 </dev/tcp/{machines[1].Address}/22'");

        Assert.Equal("0\nmachine-2\nfrom outside", login.Ok);
        Assert.Equal("SSH-2.0", neighbour.Ok);
    }
}
