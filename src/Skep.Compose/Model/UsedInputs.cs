using Skep.V1;

namespace Skep.Compose.Model;

/// <summary>What reading and translating a project have used, so that exactly that can be kept. Paths are absolute.</summary>
public sealed class UsedInputs
{
    /// <summary>In the order in which they are merged.</summary>
    internal List<string> ComposeFiles { get; } = [];

    /// <summary>The content of all files, except those that only gave the project its variables.</summary>
    internal Dictionary<string, byte[]> Files { get; } = [];

    /// <summary>The variables that were looked up, whether or not they are set.</summary>
    internal HashSet<string> VariableNames { get; } = [];

    /// <summary>The variables that were replaced in a command line, and in the text of a file.</summary>
    internal (HashSet<string> InCommands, HashSet<string> InFiles) Embedded { get; } = ([], []);

    /// <summary>The variables that <c>x-skep.inputs</c> has set. Those files set them again, so they are not kept.</summary>
    internal HashSet<string> SuppliedNames { get; } = [];

    /// <summary>The inputs that the user has set, and that are not generated.</summary>
    internal Dictionary<string, string> GivenInputs { get; } = [];

    internal List<GeneratedValue> GeneratedValues { get; } = [];

    internal List<string> Profiles { get; } = [];

    /// <summary>The relative binds that have become volumes.</summary>
    internal HashSet<string> VolumePaths { get; } = [];

    /// <summary>The paths that were written as absolute ones, or with a tilde.</summary>
    internal HashSet<string> FixedPaths { get; } = [];
}
