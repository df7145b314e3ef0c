using System.CommandLine;
using System.Diagnostics;

namespace Skep.CommandLine.Tests;

public sealed class Manual_pages
{
    private static readonly Manual Manual = new("tool", 1, "1.2.3");

    [Fact]
    public void Tell_of_the_program_and_of_each_group_of_commands()
    {
        var pages = Manual.PagesOf(Tool()).ToDictionary(static p => p.Name, static p => p.Text);

        Assert.Equal(["tool.1", "tool-box.1"], pages.Keys);
        Assert.Contains("Keep tools: see \\fBtool\\-box\\fP(1)\n", pages["tool.1"], StringComparison.Ordinal);
        Assert.Contains(".SS tool box open <name> [flags]\nOpen it\n", pages["tool-box.1"], StringComparison.Ordinal);
        Assert.Contains(
            "\\fB\\-w, \\-\\-wait\\fP \\fIseconds\\fP\nHow long to wait (default 5)\n", pages["tool-box.1"], StringComparison.Ordinal);
    }

    [Fact]
    public void Leave_out_what_is_hidden() =>
        Assert.DoesNotContain(Manual.PagesOf(Tool()), static p => p.Text.Contains("secret", StringComparison.Ordinal));

    [Fact]
    [Needs("groff-base")]
    public async Task Are_shown_by_man_without_a_warning()
    {
        foreach ((_, string text) in Manual.PagesOf(Tool()))
        {
            using Process groff = Process.Start(new ProcessStartInfo("groff", ["-man", "-Tutf8", "-Kutf8", "-ww", "-P-cbou"])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            await groff.StandardInput.WriteAsync(text);
            groff.StandardInput.Close();
            Task<string> errors = groff.StandardError.ReadToEndAsync();
            Assert.Contains(".dotted\\path", await groff.StandardOutput.ReadToEndAsync(), StringComparison.Ordinal);
            Assert.Equal("", await errors);
        }
    }

    private static RootCommand Tool()
    {
        var open = new Command("open", "Open it")
        {
            new Argument<string>("name"),
            new Option<int>("--wait", "-w")
            {
                Description = "How long to wait", HelpName = "seconds", DefaultValueFactory = static _ => 5,
            },
            new Option<string>("--path") { Description = ".dotted\\path, taken as it is" },
        };
        var box = new Command("box", "Keep tools") { open };
        return new RootCommand(".dotted\\path is a strange description") { box, new Command("secret", "secret") { Hidden = true } };
    }
}
