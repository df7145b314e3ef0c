using System.Text;
using Skep.Linux;

namespace Skep.Node.Agents;

/// <summary>
/// The file that keeps a machine out of its cluster after the managers have refused it as a clone. Without it, the copy
/// would take over with its outdated volumes and log as soon as the original is down.
/// </summary>
internal static class CloneMark
{
    private const string FileName = "cloned";

    /// <returns>The error with which the daemon stops.</returns>
    public static NodeStartException Write(string stateDirectory, string refusal)
    {
        WholeFile.Write(PathIn(stateDirectory), Encoding.UTF8.GetBytes(refusal + "\n"));
        return Explain(stateDirectory, refusal);
    }

    /// <exception cref="NodeStartException">This machine was refused.</exception>
    public static void Check(string stateDirectory)
    {
        if (File.Exists(PathIn(stateDirectory)))
        {
            throw Explain(stateDirectory, File.ReadAllText(PathIn(stateDirectory)).Trim());
        }
    }

    private static string PathIn(string stateDirectory) => Path.Combine(stateDirectory, FileName);

    private static NodeStartException Explain(string stateDirectory, string refusal) => new(
        $"this {refusal}. To make it a new node, delete {stateDirectory} and the copied volumes, and join it again. If it has the "
        + $"right data, stop the other machine, delete {PathIn(stateDirectory)}, and start swarmd again");
}
