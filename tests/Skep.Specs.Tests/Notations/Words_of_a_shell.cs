using System.Diagnostics;
using Skep.Specs.Notations;

namespace Skep.Specs.Tests.Notations;

public sealed class Words_of_a_shell
{
    private static readonly string[] Words =
    [
        "plain", "", "a b", "it's", "\"", "$HOME", "`id`", "a;b", "*", "~", "#", "!", "\\", "a\\\nb", "\e[2J'\\", "\r\n",
        "\u009b", "\u202e", "grün",
    ];

    [Fact]
    public async Task Bash_and_the_parser_read_quoted_words_back()
    {
        string line = ShellWords.Join(Words);
        var start = new ProcessStartInfo("bash", ["-c", $"printf '%s\\0' {line}"]) { RedirectStandardOutput = true };
        start.Environment["LC_ALL"] = "C.UTF-8";
        using Process bash = Process.Start(start)!;

        Assert.Equal(Words, (await bash.StandardOutput.ReadToEndAsync()).Split('\0')[..^1]);
        Assert.Equal(Words, ShellWords.SplitCommandLine(line));
        Assert.DoesNotContain(line, char.IsControl);
    }

    [Fact]
    public void A_line_continues_after_a_backslash_also_with_CRLF() =>
        Assert.Equal(["a", "bc \"d e"], ShellWords.SplitCommandLine("a \\\r\n  b\"c \\\"d\"\\ e"));

    [Theory]
    [InlineData("-e A=hunter2$HOME")]
    [InlineData("-e \"A=hunter2$HOME\"")]
    [InlineData("-e A=hunter2 | b")]
    [InlineData("-e 'A=hunter2")]
    public void Syntax_that_needs_a_shell_is_rejected_without_quoting_the_line(string line)
    {
        string message = Assert.Throws<NotationException>(() => ShellWords.SplitCommandLine(line)).Message;
        Assert.Contains("quote", message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }
}
