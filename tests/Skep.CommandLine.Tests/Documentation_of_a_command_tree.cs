using System.CommandLine;

namespace Skep.CommandLine.Tests;

public sealed class Documentation_of_a_command_tree
{
    private readonly Command _open = new("open", "Open a box. It stays open") { new Argument<string>("name"), Flag("--mode", "a|b <c>") };
    private readonly Command _root = new("root", "Keep tools") { new Option<bool>("--loud") { Description = "Loud", Recursive = true } };

    public Documentation_of_a_command_tree()
    {
        Option[] connection = [Flag("--host", "Host"), Flag("--port", "Port"), Flag("--user", "User")];
        _root.Subcommands.Add(_open.FlagGroup("Connection", connection).Examples("# The red one", "tool open 'red' --mode a"));
        _root.Subcommands.Add(new Command("shut", "Shut all boxes").FlagGroup("Connection", connection));
        _root.Subcommands.Add(new Command("test", "Test boxes").FlagGroup("Flags", connection));
    }

    [Fact]
    public void Help_shows_examples_and_flag_groups() => Assert.Equal(
        """
        Open a box. It stays open

        Usage:
          tool open <name> [flags]

        Examples:
          # The red one
          tool open 'red' --mode a

        Flags:
              --mode string   a|b <c>

        Connection:
              --host string   Host
              --port string   Port
              --user string   User

        Global Flags:
              --loud   Loud

        """,
        HelpText.Of(_open, "tool", 80));

    [Fact]
    public void Man_pages_show_examples_and_flag_groups()
    {
        string page = new Manual("tool", 1, "1").PagesOf(_root).Single(static p => p.Name == "tool-open.1").Text;

        Assert.Contains(".PP\nConnection:\n.TP\n\\fB\\-\\-host\\fP", page, StringComparison.Ordinal);
        Assert.Contains(".SH EXAMPLES\n.nf\n# The red one\ntool open \\(aqred\\(aq \\-\\-mode a\n.fi\n", page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_reference_describes_shared_flags_once() => Assert.Equal(
        """
        # tool

        Keep tools

        Generated.

        | Command | Description |
        |---|---|
        | [`open`](#tool-open) | Open a box |
        | [`shut`](#tool-shut) | Shut all boxes |
        | [`test`](#tool-test) | Test boxes |

        | Global flags | |
        |---|---|
        | `--loud` | Loud |

        ## tool open
        `tool open <name> [flags]`: Open a box. It stays open
        ```sh
        # The red one
        tool open 'red' --mode a
        ```

        | Flags | |
        |---|---|
        | `--mode string` | a\|b \<c> |

        | Connection | |
        |---|---|
        | `--host string` | Host |
        | `--port string` | Port |
        | `--user string` | User |

        ## tool shut
        Shut all boxes

        Connection: as for [`tool open`](#tool-open)

        ## tool test
        Test boxes

        As for [`tool open`](#tool-open): `--host`, `--port`, `--user`

        """,
        MarkdownReference.Of(_root, "tool", "Generated."));

    private static Option<string> Flag(string name, string description) => new(name) { Description = description, HelpName = "string" };
}
