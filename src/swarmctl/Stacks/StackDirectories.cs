using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Compose.Translation;
using Skep.Linux;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;

namespace Swarmctl.Stacks;

/// <summary>Gathers what the translation needs to decide about a project's directories.</summary>
internal static class StackDirectories
{
    public static readonly Option<string[]> Flag = CommonFlags.List(
        "--directory",
        "What a relative bind becomes: PATH=bind (on this node), copy (into a volume), volume (without its files) or keep (as bound)");

    /// <summary>Null if the project has no relative binds, the user is no administrator, or the leader is of an earlier release.</summary>
    public static async Task<DirectoryFacts?> FindAsync(Session s, ComposeProject project, CancellationToken ct)
    {
        Dictionary<string, DirectoryChoice> choices = ChoicesOf(s, project);
        if (choices.Count == 0 && !StackTranslator.HasRelativeBinds(project))
        {
            return null;
        }
        var request = new FindDirectoriesRequest { Stack = project.Name };
        if (OperatingSystem.IsLinux() && FileStatus.Of(project.Directory) is { } status)
        {
            request.BootId = BootId.OfMachine;
            (request.ProjectPath, request.ProjectInode) = (Posix.RealPath(project.Directory), status.Inode);
        }
        try
        {
            var client = new Skep.V1.Stacks.StacksClient(s.Connection.Invoker);
            return new(await client.FindDirectoriesAsync(request, cancellationToken: ct), choices, Posix.RealPath);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied && choices.Count == 0)
        {
            return null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            return choices.Count == 0 ? null
                : throw new UserException($"{Flag.Name} needs Skep 0.4 or later on the managers: upgrade them (swarmctl cluster upgrade)");
        }
    }

    // Paths are written as in the compose file.
    private static Dictionary<string, DirectoryChoice> ChoicesOf(Session s, ComposeProject project)
    {
        Dictionary<string, DirectoryChoice> choices = new(StringComparer.Ordinal);
        foreach (string value in s.Flags.GetValue(Flag) ?? [])
        {
            int equals = value.LastIndexOf('=');
            DirectoryChoice choice = value[(equals + 1)..] switch
            {
                "bind" when equals > 0 => DirectoryChoice.Bind,
                "copy" when equals > 0 => DirectoryChoice.Copy,
                "volume" when equals > 0 => DirectoryChoice.Volume,
                "keep" when equals > 0 => DirectoryChoice.Keep,
                _ => throw new UserException(
                    $"invalid {Flag.Name} {UserText.Quote(UserText.Short(value))}: expected PATH=bind, copy, volume or keep"),
            };
            choices[Path.TrimEndingDirectorySeparator(Path.GetFullPath(value[..equals], project.Directory))] = choice;
        }
        return choices;
    }
}
