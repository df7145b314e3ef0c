using Skep.Acceptance.Networks;

namespace Skep.Acceptance.Stacks;

/// <summary>A compose project's directory. It is not below /tmp, whose binds pin nothing.</summary>
internal sealed class Project : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly LanCluster _cluster;
    private readonly string _parent = $"/opt/skep-test-{Guid.NewGuid():N}";

    public Project(LanCluster cluster, string name, string compose)
    {
        (_cluster, Name) = (cluster, name);
        Write("compose.yaml", compose);
    }

    public string Name { get; }

    public string PathOf(string file) => Path.Combine(_parent, Name, file);

    public void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        File.WriteAllText(PathOf(file), text);
    }

    /// <summary>Empty if the file does not exist.</summary>
    public string Read(string file) => File.Exists(PathOf(file)) ? File.ReadAllText(PathOf(file)) : "";

    /// <summary>Runs <c>swarmctl stack</c> in the directory.</summary>
    /// <param name="on">Null for a machine that is not a node. It has the first node's engine as its own.</param>
    public Task<Said> StackAsync(LanNode? on, params string[] arguments) =>
        RunAsync(on, "", [Programs.Swarmctl, "-s", _cluster.Skep.Socket, "stack", .. arguments]);

    /// <summary>Runs <c>swarmctl</c> on the first node as a user of its console.</summary>
    public Task<Said> RunWithTokenAsync(string token, params string[] arguments) => RunAsync(
        _cluster[1], "", [$"SWARM_TOKEN={token}", Programs.Swarmctl, "-s", $"http://{_cluster[1].Daemon.Flag("--console")}", .. arguments]);

    public Task<Said> ComposeAsync(LanNode on, params string[] arguments) => RunAsync(on, "", [CondaPrograms.Compose, .. arguments]);

    /// <summary>Runs <c>swarmctl stack run</c>.</summary>
    public Task<Said> RunOnceAsync(string input, params string[] arguments) =>
        RunAsync(null, input, [Programs.Swarmctl, "-s", _cluster.Skep.Socket, "stack", "run", .. arguments]);

    /// <summary>Runs <c>swarmctl stack run</c> with the output of a shell script as its input.</summary>
    public Task<Said> PipeIntoRunAsync(string script, params string[] arguments) => RunAsync(
        null, "", ["sh", "-c", $"({script}) | \"$@\"", "sh", Programs.Swarmctl, "-s", _cluster.Skep.Socket, "stack", "run", .. arguments]);

    public void Dispose() => Directory.Delete(_parent, recursive: true);

    private Task<Said> RunAsync(LanNode? on, string input, string[] command)
    {
        string[] line =
        [
            .. on?.Machine.Wrapper ?? [],
            "env",
            $"--chdir={PathOf("")}",
            $"PATH={Path.GetDirectoryName(CondaPrograms.Docker)}:/usr/bin:/bin",
            $"DOCKER_HOST=unix://{(on ?? _cluster[1]).Machine.Engine.Socket}",
            $"DOCKER_CONFIG={_parent}",
            "SWARM_NO_RESOLVE_IMAGE=1",
            .. command,
        ];
        return Shell.RunAsync(line[0], line[1..], input, timeout: Timeout);
    }
}
