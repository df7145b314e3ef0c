using Skep.TestEngine;

namespace Skep.Acceptance.Docs;

/// <summary>The page's commands as they are, on four machines. Only the two images are stand-ins.</summary>
public sealed class The_getting_started_page
{
    [Fact]
    [Needs(Need.Docker, "nftables", "redis-server", "curl")]
    public async Task Works_when_pasted_and_leaves_three_managers_and_a_worker()
    {
        (string Language, string Text)[] fences = await GuideTour.FencesAsync("start/getting-started.md");
        string[] onFirst = [.. fences.Where(static f => f.Language == "bash").Select(static f => f.Text)];
        string[] joins = [.. fences.Where(static f => f.Language == "sh").Select(static f => f.Text)];
        await using var cluster = new SkepCluster(); // its directory is the checkout, and it ends the supervisor
        await using Lan lan = await Lan.CreateAsync();
        LanMachine first = await lan.AddAsync("first");
        await ImportImagesAsync(await first.StartEngineAsync());
        await first.RunAsync($"ln -s {first.Engine.Socket} /var/run/docker.sock");
        Directory.CreateDirectory(Path.Combine(cluster.Directory, "artifacts"));
        await File.WriteAllTextAsync(Path.Combine(cluster.Directory, "artifacts/env"), $"export PATH={Programs.Directory}:$PATH\n");

        // The other machines join while the first one's shell is between two blocks.
        string script = $$"""
            {{onFirst[0]}}
            tokens=$(swarmctl cluster inspect default)
            WORKER_TOKEN=$(sed -n 's/.*Worker: //p' <<<"$tokens") MANAGER_TOKEN=$(sed -n 's/.*Manager: //p' <<<"$tokens")
            {{On(await lan.AddAsync("second"), joins[0], first)}}
            {{On(await lan.AddAsync("third"), joins[1], first)}}
            {{On(await lan.AddAsync("fourth"), joins[1], first)}}
            until [ "$(swarmctl node ls | grep -cw READY) $(swarmctl node ls | grep -cw REACHABLE)" = "4 3" ]; do sleep 0.2; done
            {{string.Concat(onFirst[1..])}}
            wait %1 || true
            echo "left: [$(curl -sS --unix-socket /var/run/docker.sock http://engine/containers/json)]"
            """;
        Said result = await Shell.RunAsync(
            first.Wrapper[0],
            [.. first.Wrapper[1..], "env", "-C", cluster.Directory, $"TMPDIR={cluster.Directory}", "bash", "-e", "-s"],
            script,
            timeout: TimeSpan.FromMinutes(4));

        Assert.Contains(fences.Single(static f => f.Language == "text").Text.Trim(), result.Ok, StringComparison.Ordinal);
        Assert.Contains("left: [[]]", result.Output, StringComparison.Ordinal);
    }

    // Machines share the host name, unless they get their own.
    private static string On(LanMachine machine, string command, LanMachine first)
    {
        string filled = command.Replace("ADDRESS", $"{first.Address}").Replace("WORKER_TOKEN", "$1").Replace("MANAGER_TOKEN", "$2");
        return $"""
            {string.Join(' ', machine.Wrapper)} unshare --uts bash -es $WORKER_TOKEN $MANAGER_TOKEN <<'MACHINE'
            hostname {machine.Name}
            cd "$(mktemp -d)"
            {filled}
            MACHINE
            """;
    }

    private static async Task ImportImagesAsync(DockerEngine engine)
    {
        await engine.ImportAsync(
            "nginx", "1.27", ImageTar.Busybox, """CMD ["httpd", "-f", "-h", "/usr/share/nginx/html"]""", "STOPSIGNAL SIGKILL");
        await engine.ImportAsync(
            "redis", "7", ImageTar.Redis, """CMD ["/usr/local/bin/redis-server", "--protected-mode", "no"]""", "WORKDIR /data");
    }
}
