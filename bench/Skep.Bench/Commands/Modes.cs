using System.CommandLine;

namespace Skep.Bench.Commands;

/// <summary>The names of the modes to run. No name means all.</summary>
internal sealed class Modes : Argument<string[]>
{
    private const string All = "all";

    public Modes(params (string Name, string Description)[] modes)
        : base("mode")
    {
        Arity = ArgumentArity.ZeroOrMore;
        HelpName = "mode";
        Description = string.Join('\n', modes.Select(static mode => $"{mode.Name}: {mode.Description}"));
        DefaultValueFactory = static _ => [All];
        CustomParser = static result => [.. result.Tokens.Select(static token => token.Value)];
        this.AcceptOnlyFromAmong([.. modes.Select(static mode => mode.Name), All]);
    }

    public bool Includes(ParseResult parsed, string mode) => IsNamed(parsed, mode) || IsNamed(parsed, All);

    public bool IsNamed(ParseResult parsed, string mode) => parsed.GetRequiredValue(this).Contains(mode);

    /// <summary>Runs the selected modes in the given order, each after an empty line.</summary>
    public async Task RunAsync(ParseResult parsed, params (string Name, Func<Task> RunAsync)[] modes)
    {
        foreach ((string Name, Func<Task> RunAsync) mode in modes.Where(mode => Includes(parsed, mode.Name)))
        {
            Console.WriteLine();
            await mode.RunAsync();
        }
    }
}
