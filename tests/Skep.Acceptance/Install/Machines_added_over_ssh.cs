using System.Security.Cryptography;
using Skep.TestEngine;

namespace Skep.Acceptance.Install;

/// <summary>
/// <c>node add</c> over a real ssh server, and the package by curl. A stand-in for <c>sudo</c> takes the place of <c>swarmd install</c>, so
/// that nothing is installed on the machine that tests: it waits for the daemon that the test starts with the settings it was given.
/// </summary>
public sealed class Machines_added_over_ssh(OneNode nodes) : IClassFixture<OneNode>, IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly string _machine = Directory.CreateTempSubdirectory("skep-machine-").FullName;

    private string Settings => Path.Combine(_machine, "join.toml");

    public async ValueTask DisposeAsync()
    {
        await nodes.TellAsync();
        Directory.Delete(_machine, recursive: true);
    }

    [Fact]
    public async Task Join_and_are_left_alone_the_second_time()
    {
        SkepCluster c = await GetAsync();
        await using SshServer ssh = await MachineAsync(Path.Combine(c.Directory, "added"));
        string[] command =
        [
            "--socket", c.Socket, "node", "add", $"ssh://root@127.0.0.1:{ssh.Port}", $"ssh://127.0.0.1:{Ports.Free()}",
            "--join-addr", c.Address, "--", "--state-dir", Path.Combine(c.Directory, "added"),
        ];

        Task<Said> adding = Shell.RunAsync(Programs.Swarmctl, command, null, ssh.Variables, Timeout);
        await Wait.Until("the machine has its settings", () => adding.IsCompleted || File.Exists(Settings));
        Assert.False(adding.IsCompleted, adding.IsCompleted ? (await adding).ToString() : "");
        c.Add("added", "--config", Settings, "--listen-control-api", Path.Combine(_machine, "swarm.sock")).Start();
        Said first = await adding;
        string id = (await c.NodeAsync("added")).Id;

        Assert.Contains($": is ready as node added ({id})", first.Output, StringComparison.Ordinal);
        Assert.Contains("installing: copies the programs", first.Output, StringComparison.Ordinal);
        Assert.Equal("2 machines: 1 added, 0 already in the cluster, 1 failed", first.Output.TrimEnd().Split('\n')[^1]);
        Assert.Contains("connection refused: is its ssh server running", first.Errors, StringComparison.Ordinal);
        Assert.Equal(255, first.Exit);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(_machine, "tmp")));

        Said again = await Shell.RunAsync(Programs.Swarmctl, command, null, ssh.Variables, Timeout);
        Assert.Contains($"is already in this cluster, as node added ({id})", again.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Can_fetch_the_package_without_a_certificate_and_nothing_else()
    {
        SkepCluster c = await GetAsync();
        string userData = await c.OkAsync("node", "add", "--cloud-init", "--join-addr", c.Address);
        string digest = userData.Split("digest=")[1][..64];
        string file = Path.Combine(_machine, "package");
        Task<Said> Curl(string path, params string[] flags) => Shell.RunAsync(
            "curl", ["-sS", "--insecure", "-w", "%{http_code}", .. flags, $"https://{c.Address}{path}"], timeout: Timeout);

        Assert.Equal("200", (await Curl("/skep/package/" + digest, "-o", file)).Ok);
        Assert.Equal("200", (await Curl("/skep/package/" + digest, "--head", "-o", "/dev/null")).Ok);
        Assert.Equal(digest, Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(file))));
        Assert.Equal("skep/", (await Shell.RunAsync("tar", ["-tzf", file])).Ok.Split('\n')[0]);
        Assert.Equal(
            "this manager has no package with this SHA-256; swarmctl node add --cloud-init shows the checksum of its own package\n404",
            (await Curl("/skep/package/" + new string('0', 64))).Ok);
        Assert.Contains(
            "grpc-status: 7", (await Curl("/skep.v1.Packages/Fetch", "-i", "-X", "POST", "-H", "content-type: application/grpc")).Ok,
            StringComparison.Ordinal);
    }

    private async Task<SkepCluster> GetAsync()
    {
        Programs.Need();
        Assert.SkipWhen(
            File.Exists(Programs.Swarmd + ".dll"), "a development build cannot be given to other machines: ./run --build makes programs");
        return await nodes.GetAsync();
    }

    /// <summary>A machine whose user is not root but may become it, with a temporary directory of its own.</summary>
    private async Task<SshServer> MachineAsync(string state)
    {
        Assert.SkipWhen(SshServer.WhyNot is not null, SshServer.WhyNot ?? "");
        Directory.CreateDirectory(Path.Combine(_machine, "tmp"));
        await WriteAsync("id", "[ \"$1\" = -un ] && echo ann || echo 1000");
        await WriteAsync(
            "sudo",
            $"""
            shift
            [ "$2" = install ] || exec "$@"
            echo "copies the programs"
            cp "$4" {Settings}.new && mv {Settings}.new {Settings}
            for i in $(seq 600); do
              [ -e {state}/certificates/swarm-node.crt ] && exit 0
              sleep 0.1
            done
            echo "Error: no daemon was started" >&2
            exit 1
            """);
        await WriteAsync("mktemp", $"exec /usr/bin/mktemp -d {_machine}/tmp/skep.XXXXXX");
        return await SshServer.StartAsync(_machine);
    }

    private async Task WriteAsync(string name, string script)
    {
        string path = Path.Combine(_machine, name);
        await File.WriteAllTextAsync(path, $"#!/bin/sh\n{script}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
    }
}
