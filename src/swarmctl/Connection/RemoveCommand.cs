using System.CommandLine;

namespace Swarmctl.Connection;

/// <summary>
/// The <c>remove</c> command of every kind of object. It takes several names; if one object cannot be removed, it continues with the next.
/// </summary>
internal static class RemoveCommand
{
    /// <param name="missing">The error message if no name is given.</param>
    /// <param name="removeAsync">Removes the object that the user named, and returns its id.</param>
    public static Command Make(
        string description,
        Argument<string[]> words,
        string missing,
        Func<Session, string, CancellationToken, Task<string>> removeAsync,
        params Symbol[] flags) =>
        CommandFactory.Make(
            "remove",
            description,
            (s, ct) => s.EachAsync(
                s.Some(words, missing), async name => s.Output.WriteLine(await removeAsync(s, name, ct))),
            [words, .. flags]).Alias("rm");
}
