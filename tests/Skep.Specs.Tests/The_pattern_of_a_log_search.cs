using System.Text;
using System.Text.RegularExpressions;

namespace Skep.Specs.Tests;

public sealed class The_pattern_of_a_log_search
{
    private static readonly string[] Characters =
        ["a", "b", "B", "é", " ", "-", "]", "{", ".", @"\.", @"\d", @"\W", @"\s", "[a-b]", "[^a]", "[]a]", @"[\]1]", @"\x61", @"\p{Lu}"];

    private static readonly string[] Anchors = ["^", "$", @"\b", @"\B", @"\A", @"\z"];
    private static readonly string[] Quantifiers = ["", "", "", "", "*", "+", "?", "*?", "{2}", "{0}", "{1,3}", "{2,}", "{0,2}?"];
    private static readonly string[] Groups = ["(", "(?:", "(?<name>"];

    [Fact]
    public void Matches_the_lines_that_the_engine_of_dotnet_matches()
    {
        for (int seed = 0; seed < 2_000; seed++)
        {
            var random = new Random(seed);
            (string pattern, bool ignoresCase) = (PatternFrom(random, depth: 2), seed % 3 == 0);
            var filter = new LogFilter(new() { Pattern = pattern, IgnoreCase = ignoresCase });

            // The backtracking engine misses some matches of a loop that is followed by \b.
            const RegexOptions Options = RegexOptions.CultureInvariant | RegexOptions.NonBacktracking;
            var judge = new Regex(pattern, Options | (ignoresCase ? RegexOptions.IgnoreCase : 0));
            for (int length = 0; length < 30; length++)
            {
                string line = random.GetString("aaabbBéÉ1 .-]{", length % 10);

                Assert.True(judge.IsMatch(line) == filter.Matches(Encoding.UTF8.GetBytes(line)), $"seed {seed}: /{pattern}/ on '{line}'");
            }
        }
    }

    [Theory]
    [InlineData("(.*[A-M].{200}){3}!")]
    [InlineData("((a??b??c??d??e??f??g??h??){40}.)*[A-M].{50}!")]
    public void Is_given_up_after_a_bounded_effort_if_its_automaton_explodes(string pattern)
    {
        var filter = new LogFilter(new() { Pattern = pattern });
        byte[] line = [.. Base64(256 * 1024), (byte)'!'];

        Assert.Throws<RegexMatchTimeoutException>(() => filter.Matches(line));
        Assert.False(filter.Matches("short!"u8));
    }

    [Fact]
    public void Stays_correct_when_its_states_exceed_the_cache()
    {
        var filter = new LogFilter(new() { Pattern = "^#.*[A-Z].{20}!" });
        byte[] noise = Base64(10_000);

        Assert.False(filter.Matches([.. "#"u8, .. noise, .. "a01234567890123456789!"u8]));
        Assert.True(filter.Matches([.. "#"u8, .. noise, .. "A01234567890123456789!"u8]));
        Assert.False(filter.Matches([.. noise, .. "A01234567890123456789!"u8]));
    }

    [Theory]
    [InlineData("(?=a)", "lookaround")]
    [InlineData("a(?i)b", "inline option")]
    [InlineData("[[:digit:]]+", "nested class")]
    [InlineData("((){1000}){1000}", "more than 10000 elements")]
    [InlineData("((((((((((((((((ab){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}", "more than 10000 elements")]
    [InlineData("a{99999999999}", "more than 10000 elements")]
    [InlineData("a{3,2}", "the smaller number first")]
    public void Is_refused_with_the_reason(string pattern, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => new LogFilter(new() { Pattern = pattern })).Message);

    [Fact]
    public void May_start_with_the_option_that_ignores_case() =>
        Assert.True(new LogFilter(new() { Pattern = "(?i)fatal.*host" }).Matches("FATAL: no HOST"u8));

    private static byte[] Base64(int length) =>
        Encoding.ASCII.GetBytes(new Random(1).GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", length));

    internal static string PatternFrom(Random random, int depth)
    {
        string Pick(string[] choices) => choices[random.Next(choices.Length)];
        string Item() => random.Next(8) switch
        {
            0 => Pick(Anchors),
            1 when depth > 0 => $"{Pick(Groups)}{PatternFrom(random, depth - 1)}){Pick(Quantifiers)}",
            _ => Pick(Characters) + Pick(Quantifiers),
        };
        string Option() => string.Concat(Enumerable.Range(0, random.Next(1, 5)).Select(_ => Item()));
        return random.Next(4) == 0 ? $"{Option()}|{Option()}" : Option();
    }
}
