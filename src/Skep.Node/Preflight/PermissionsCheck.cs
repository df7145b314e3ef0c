namespace Skep.Node.Preflight;

/// <summary>Checks that the user can write the daemon's files.</summary>
internal static class PermissionsCheck
{
    public const string Name = "rights";

    private const string OwnDirectory = "~/.local/share/swarmd";

    /// <param name="stateDirectory">The state directory, and whether it can be made and written.</param>
    /// <param name="controlSocket">The control socket, which only managers have, and whether it can be made.</param>
    public static CheckResult Decide(
        (string Path, bool CanWrite) stateDirectory, (string Path, bool CanWrite) controlSocket, string user, NodePart part)
    {
        var paths = new List<string>();
        var flags = new List<string>();
        if (!stateDirectory.CanWrite)
        {
            paths.Add(stateDirectory.Path);
            flags.Add($"--state-dir {OwnDirectory}");
        }
        if (!controlSocket.CanWrite && part != NodePart.Worker)
        {
            paths.Add(controlSocket.Path);
            flags.Add($"--listen-control-api {OwnDirectory}/swarm.sock");
        }
        return paths.Count == 0
            ? new(Name, CheckLevel.Ok, $"{stateDirectory.Path} and {controlSocket.Path} are writable by user {user}")
            : new(
                Name,
                stateDirectory.CanWrite && part == NodePart.Either ? CheckLevel.Warning : CheckLevel.Error,
                $"user {user} cannot write to {string.Join(" and ", paths)}. Run with sudo, or choose {string.Join(' ', flags)}");
    }
}
