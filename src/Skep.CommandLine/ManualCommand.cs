using System.CommandLine;

namespace Skep.CommandLine;

/// <summary><c>PROGRAM manual DIRECTORY</c>: writes the man pages. It is hidden, because only packaging uses it.</summary>
public static class ManualCommand
{
    /// <param name="root">Builds the command tree.</param>
    public static Command Make(Manual manual, Func<Command> root)
    {
        var directory = new Argument<string>("directory") { HelpName = "directory" };
        var command = new Command("manual", "Write the man pages to a directory") { Hidden = true };
        command.Arguments.Add(directory);
        command.SetAction(parsed =>
        {
            string target = parsed.GetValue(directory)!;
            Directory.CreateDirectory(target);
            foreach ((string name, string text) in manual.PagesOf(root()))
            {
                File.WriteAllText(Path.Combine(target, name), text);
            }
        });
        return command;
    }
}
