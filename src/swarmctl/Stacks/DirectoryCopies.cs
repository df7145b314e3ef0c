using System.Text.Json;
using System.Text.Json.Nodes;
using Skep.Api;
using Skep.Specs;
using Skep.Storage.Trees;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Images;
using Swarmctl.Output;
using Swarmctl.Volumes;

namespace Swarmctl.Stacks;

/// <summary>Copies a project's directories into volumes. Each is an import, which creates its volume only when it is complete.</summary>
internal static class DirectoryCopies
{
    /// <summary>A larger directory is copied only on request.</summary>
    public const long MaxBytes = 10L << 30;

    private const int MaxContainersPerCall = 200;

    private static readonly TimeSpan EngineTimeout = TimeSpan.FromSeconds(30);

    public static List<ProjectDirectory> In(IEnumerable<ProjectDirectory> directories) =>
        [.. directories.Where(static directory => directory.Kind == ProjectDirectory.Types.Kind.Copy)];

    /// <summary>Fails the command for each directory that cannot be copied now.</summary>
    public static void Check(Session s, List<ProjectDirectory> copies, CancellationToken ct)
    {
        List<(string Container, string Path)> written = copies.Count == 0 ? [] : ListWrittenPaths(s, ct);
        foreach (ProjectDirectory copy in copies)
        {
            if (written.Find(writer => HostBinds.IsWithin(writer.Path, copy.Path)).Container is { } container)
            {
                s.Fail($"container {UserText.Quote(container)} is writing to {copy.Name}, so a copy would be inconsistent: stop it "
                    + "first, for example with docker compose down, or with swarmctl stack rm --detach=false if it is a task");
            }
            else if (WhyNotCopied(copy, ct) is { } why)
            {
                s.Fail($"cannot copy {copy.Name}: {why}");
            }
        }
    }

    /// <summary>Stops at the first failure, which fails the command.</summary>
    /// <param name="copies">As planned, with their node.</param>
    /// <returns>The volumes that it has created.</returns>
    public static async Task<List<string>> RunAsync(Session s, List<ProjectDirectory> copies, CancellationToken ct)
    {
        List<string> created = [];
        foreach (ProjectDirectory copy in copies.TakeWhile(_ => !s.HasFailed))
        {
            var request = new RestoreVolumeRequest { Volume = copy.Volume, File = true, IsImport = true, NodeId = copy.NodeId };
            try
            {
                await OperationCalls.FollowAsync(s, await ImportCommand.SendAsync(s, request, copy.Path, stripComponents: 0, ct), ct);
            }
            catch (UserException e)
            {
                s.Fail(e.Message);
            }
            created.AddRange(s.HasFailed ? [] : [copy.Volume]);
        }
        return created;
    }

    private static string? WhyNotCopied(ProjectDirectory copy, CancellationToken ct)
    {
        try
        {
            long bytes = TreeSender.Measure(copy.Path, ct);
            return bytes <= MaxBytes || copy.IsChosen ? null
                : $"it has {ByteSizes.Format(bytes)}, and at most {ByteSizes.Format(MaxBytes)} is copied unasked. Check that the node has "
                    + $"the space, and add --directory {copy.Name}=copy; or make this machine a node, which then binds the directory";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"{e.Message}; run the command as a user who can read all its files, such as root";
        }
    }

    // Without an engine on this machine, nothing runs containers here. An import also fails if a file changes while it is read.
    private static List<(string Container, string Path)> ListWrittenPaths(Session s, CancellationToken ct)
    {
        if (!DockerCommand.IsInstalled(s.Around))
        {
            return [];
        }
        try
        {
            var docker = new DockerCommand(s.Around, "list containers");
            string[] ids = Read(["ps", "--quiet"]).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            return
            [
                .. from some in ids.Chunk(MaxContainersPerCall)
                   from container in JsonNode.Parse(Read(["container", "inspect", .. some]))?.AsArray() ?? []
                   from mount in container?["Mounts"]?.AsArray() ?? []
                   where (bool?)mount?["RW"] == true
                   select (((string?)container!["Name"] ?? "").TrimStart('/'), RealPath((string?)mount!["Source"] ?? "")),
            ];

            string Read(string[] arguments)
            {
                using var output = new StreamReader(docker.Read(arguments, "docker", EngineTimeout, ct));
                return output.ReadToEnd();
            }
        }
        catch (Exception e) when (e is UserException or JsonException)
        {
            s.Around.Warn($"cannot check whether a container on this machine writes to the directories that are copied: {e.Message}");
            return [];
        }
    }

    private static string RealPath(string path) => Directory.Exists(path) ? Posix.RealPath(path) : path;
}
