using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>
/// Environment variables. As in Docker's command line, a name without a value takes the value from the user's environment. If the
/// variable is not set there, only the name is sent, and the engine removes the image's variable.
/// </summary>
internal static class EnvFlags
{
    public static void Merge(GivenFlags flags, IList<string> env)
    {
        F.Env.Merge(
            flags, env, flag => flags.Entries(flag, EnvSyntax.Split).Select(v => WithValue(flags, v)), PairList.NameOf, null,
            EnvSyntax.SplitNames);
        var fromFiles = new Dictionary<string, string>();
        IEnumerable<string> lines = flags.EnvFiles.SelectMany(EnvSyntax.SplitFile);
        foreach (string variable in lines.Select(line => WithValue(flags, line)).Where(v => v.Contains('=')))
        {
            fromFiles[PairList.NameOf(variable)] = variable;
        }
        foreach (string name in env.Select(PairList.NameOf))
        {
            fromFiles.Remove(name);
        }
        fromFiles.Values.ToList().ForEach(env.Add);
    }

    private static string WithValue(GivenFlags flags, string variable) =>
        !variable.Contains('=') && flags.Variable(variable) is { } value ? $"{variable}={value}" : variable;
}
