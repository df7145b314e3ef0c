using System.CommandLine;

namespace Skep.CommandLine;

/// <summary><c>PROGRAM manual FOLDER</c>: writes the program's manual pages. Packages are made with it; people read the pages.</summary>
public static class ManualCommand
{
    /// <param name="manual">What the pages have in common.</param>
    /// <param name="root">Makes the program's commands.</param>
    public static Command Make(Manual manual, Func<Command> root)
    {
        var directory = new Argument<string>("folder") { HelpName = "folder" };
        var command = new Command("manual", "Write the manual pages to a folder") { Hidden = true };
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
