namespace Skep.Acceptance.Running;

public sealed class Homes_after_an_upgrade
{
    private const string Sleep = "exec sleep 100000";

    [Fact]
    public async Task An_existing_service_keeps_its_working_directory_and_the_releases_supervisor_provides_homes()
    {
        await using var c = new SkepCluster { Program = Release.V0_2.Swarmd };
        await c.FoundAsync();
        await c.CreateAsync("earlier", Sleep);
        string before = (await c.RunsAsync("earlier", 1))[0].Id;

        // The supervisor continues to run.
        await c.Manager.KillAsync();
        c.Manager.Program = Programs.Swarmd;
        c.Manager.Start();
        await c.AnswersAsync();
        await c.CreateAsync("later", Sleep);
        await c.RunsAsync("later", 1);
        await c.OkAsync("service", "update", "earlier", "--force");
        await c.RunsAsync("earlier", 1, t => t.Id != before);

        const string Script = "touch ~/file && echo $HOME $PWD";
        Assert.Equal("/run/skep-home /\n", await c.OkAsync("exec", "earlier", "sh", "-c", Script));
        Assert.Equal("/run/skep-home /run/skep-home\n", await c.OkAsync("exec", "later", "sh", "-c", Script));
    }
}
