using Skep.TestEngine;

namespace Skep.Acceptance.Docs;

/// <summary>The page's commands as they are, with a real PostgreSQL. The web interface is a stand-in.</summary>
public sealed class The_tutorial
{
    private const string Setup = """
        swarmd -d state --router-http :80 > swarmd.log 2>&1 &
        daemon=$!
        trap 'status=$?; kill $(jobs -p) || true; wait $daemon; [ $status = 0 ] || tail -n 40 "$OLDPWD/swarmd.log" >&2' EXIT
        until swarmctl node ls 2>/dev/null | grep -q READY; do sleep 0.2; done

        """;

    // What the reader does in a browser.
    private const string OpenConsole = "curl -fsS -o /dev/null --retry 30 --retry-delay 1 --retry-connrefused http://127.0.0.1:8000\n";

    [Fact]
    [Needs(Need.Docker, "nftables", "postgresql", "curl")]
    public async Task Works_when_pasted()
    {
        (string Language, string Text)[] fences = await GuideTour.FencesAsync("start/tutorial.md");
        await using var cluster = new SkepCluster(); // it ends the supervisor
        await using Lan lan = await Lan.CreateAsync();
        LanMachine node = await lan.AddAsync("node");
        await ImportImagesAsync(await node.StartEngineAsync());
        await node.RunAsync($"ln -s {node.Engine.Socket} /var/run/docker.sock");
        string script = GuideTour.ScriptOf(fences).Replace("kill $!", OpenConsole + "kill $!", StringComparison.Ordinal);

        Said result = await Shell.RunAsync(
            node.Wrapper[0],
            [
                .. node.Wrapper[1..], "env", "-C", cluster.Directory,
                $"PATH={Programs.Directory}:{Environment.GetEnvironmentVariable("PATH")}", "bash", "-ec", Setup + script,
            ],
            timeout: TimeSpan.FromMinutes(5));

        GuideTour.AssertOutput(fences, result.Ok);
    }

    private static async Task ImportImagesAsync(DockerEngine engine)
    {
        const string Server = """CMD ["sh", "-c", "echo login >index.html; exec httpd -f -p 8080"]""";
        await engine.ImportAsync("adminer", "5", ImageTar.Busybox, Server, "STOPSIGNAL SIGKILL");
        await Tool.RunAsync(Path.Combine(Repository.Root, "tests/Skep.Acceptance/Examples/base-images.sh"), "postgres", engine.Socket);
        await Tool.RunAsync("docker", "--host", $"unix://{engine.Socket}", "tag", "postgres:15", "postgres:17");
    }
}
