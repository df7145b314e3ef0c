using System.CommandLine;

namespace Skep.CommandLine;

/// <summary>
/// <c>PROGRAM completion SHELL</c>: prints a completion script. The scripts query the binary, so they never go stale.
/// </summary>
public static class CompletionCommand
{
    private const string Bash = """
        # bash completion for PROGRAM: source <(PROGRAM completion bash)
        _PROGRAM() {
          local line="${COMP_LINE:0:COMP_POINT}"
          local IFS=$'\n'
          COMPREPLY=($(compgen -W "$(PROGRAM "[suggest:${#line}]" "$line" 2>/dev/null)" -- "${COMP_WORDS[COMP_CWORD]}"))
        }
        complete -F _PROGRAM PROGRAM
        """;

    // When installed as a file, zsh autoloads the script as the function's body on the first call.
    private const string Zsh = """
        #compdef PROGRAM
        # zsh completion for PROGRAM: source <(PROGRAM completion zsh)
        _PROGRAM() {
          local line="${BUFFER[1,CURSOR]}"
          local -a found
          found=("${(@f)$(PROGRAM "[suggest:${#line}]" "$line" 2>/dev/null)}")
          compadd -a found
        }
        if [ "$funcstack[1]" = _PROGRAM ]; then _PROGRAM "$@"; else compdef _PROGRAM PROGRAM; fi
        """;

    private const string Fish = """
        # fish completion for PROGRAM: PROGRAM completion fish | source
        function __complete_PROGRAM
          set -l line (commandline --current-process --cut-at-cursor)
          PROGRAM "[suggest:"(string length -- "$line")"]" "$line" 2>/dev/null
        end
        complete --command PROGRAM --no-files --arguments '(__complete_PROGRAM)'
        """;

    /// <param name="program">The name of the binary.</param>
    public static Command Make(string program)
    {
        var group = new Command("completion", "Print a completion script for bash, zsh or fish");
        group.Subcommands.Add(Script(program, "bash", Bash, "source <(PROGRAM completion bash)"));
        group.Subcommands.Add(Script(program, "zsh", Zsh, "source <(PROGRAM completion zsh)"));
        group.Subcommands.Add(Script(program, "fish", Fish, "PROGRAM completion fish | source"));
        return group;
    }

    private static Command Script(string program, string shell, string text, string usage)
    {
        string For(string words) => words.Replace("PROGRAM", program, StringComparison.Ordinal);
        var command = new Command(shell, $"Completion script for {shell}: {For(usage)}");
        command.SetAction(parsed => parsed.InvocationConfiguration.Output.WriteLine(For(text)));
        return command;
    }
}
