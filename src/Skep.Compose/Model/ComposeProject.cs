namespace Skep.Compose.Model;

/// <summary>A set of compose files, merged and valid.</summary>
/// <param name="Name">The stack's name.</param>
/// <param name="Directory">The absolute path of the first file's directory.</param>
/// <param name="Root">
/// The model in the form of <c>docker compose config --format json</c>: long syntax, absolute paths, and active services only. A dollar
/// sign is not doubled.
/// </param>
/// <param name="InactiveServices">The services whose profiles are not active.</param>
/// <param name="AwaitedByInactive">The services whose completion an inactive service waits for.</param>
/// <param name="Variables">The caller's variables and those of the <c>.env</c> file.</param>
public sealed record ComposeProject(
    string Name,
    string Directory,
    MapNode Root,
    IReadOnlyList<string> InactiveServices,
    IReadOnlySet<string> AwaitedByInactive,
    IReadOnlyDictionary<string, string> Variables)
{
    /// <summary>What reading has used. The translation adds to it.</summary>
    public UsedInputs Used { get; init; } = new();

    /// <summary>For a source that is edited: the paths that are volumes already.</summary>
    internal HashSet<string> KnownVolumes { get; init; } = [];
}
