using System.Text.RegularExpressions;
using Skep.Specs.Patterns;
using Skep.Specs.Routes;

namespace Skep.Specs.Tests.Routes;

public sealed class The_pattern_of_a_route
{
    private const long MiB = 1 << 20;

    [Fact]
    public void Matches_the_texts_that_the_engine_of_dotnet_matches()
    {
        for (int seed = 0; seed < 1_000; seed++)
        {
            var random = new Random(seed);
            string text = (seed % 3 == 0 ? "(?i)" : "") + The_pattern_of_a_log_search.PatternFrom(random, depth: 2);
            var pattern = new RoutePattern(text);
            var judge = new Regex(text, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
            for (int length = 0; length < 30; length++)
            {
                string input = random.GetString("aaabbBéÉ1 .-]{", length % 10);

                Assert.True(judge.IsMatch(input) == pattern.IsMatch(input), $"seed {seed}: /{text}/ on '{input}'");
            }
        }
    }

    [Fact]
    public void Captures_the_groups_that_the_engine_of_dotnet_captures()
    {
        const string Replacement = "<$0|$1|$2|$3>";
        for (int seed = 0; seed < 2_000; seed++)
        {
            var random = new Random(seed);
            string text = GroupsFrom(random, depth: 2);
            var pattern = new RoutePattern(text);
            var judge = new Regex(text);
            for (int length = 0; length < 24; length++)
            {
                string input = random.GetString("aab/", length % 8);
                string expected = judge.Replace(input, static m => $"<{m}|{m.Groups[1]}|{m.Groups[2]}|{m.Groups[3]}>");

                Assert.True(expected == pattern.Replace(input, Replacement), $"seed {seed}: /{text}/ on '{input}'");
            }
        }
    }

    [Theory]
    [InlineData(@"^https?://(?:www\.)?(.+)", "https://${1}", "http://www.a.com/x", "https://a.com/x")]
    [InlineData("^(.*)/.well-known/(card|cal)dav", "$1/remote.php/dav/", "http://a/.well-known/caldav", "http://a/remote.php/dav/")]
    [InlineData("(?i)^/API/(.*?)/?$", "/$1", "/api/Users/", "/Users")]
    [InlineData("^/(?i:a)(b)|(B)", "[$1$2]", "/AB", "/A[B]")]
    [InlineData("(?P<first>a)(b)", "${first}$2$1$3$other$$", "ab", "aba$")]
    [InlineData("(.*)", "/x$1", "/a", "/x/a")]
    [InlineData("b*", "-", "abc", "-a-c-")]
    [InlineData("a$", "b", "a\n", "a\n")]
    [InlineData("(?m)^a$", "b", "a\na\n", "b\nb\n")]
    [InlineData("(?s)a.(?-s).", "b", "a\n\na\nx", "a\n\nb")]
    public void Replaces_as_Go_does(string pattern, string replacement, string text, string expected) =>
        Assert.Equal(expected, new RoutePattern(pattern).Replace(text, replacement));

    [Theory]
    [InlineData("(?x) ^ a + (?#why) b # the end", "aab", "a b")]
    [InlineData("^a(?#why){2}$", "aa", "a")]
    [InlineData("^[a-z-[aeiou]]+$", "xyz", "xaz")]
    [InlineData(@"^[-[\]]+]$", "-[]]", "-[")]
    [InlineData(@"^\<a{,2}\>\101\x42$", "<a{,2}>AB", "<a>AB")]
    [InlineData("^(?n)(a)(?<1>b)$", "ab", "a")]
    [InlineData("^/[a-z]{1,1000}$", "/abc", "/")]
    public void May_use_the_syntax_of_dotnet_that_earlier_releases_have_stored(string pattern, string matching, string other)
    {
        Assert.Null(new RoutePatterns().FaultOf(pattern));
        Assert.Equal((true, false), (new RoutePattern(pattern).IsMatch(matching), new RoutePattern(pattern).IsMatch(other)));
    }

    [Theory]
    [InlineData("(a")]
    [InlineData("a{3,2}")]
    [InlineData("(?<=a)b")]
    [InlineData("(?>a)")]
    [InlineData(@"(?<a>x)\<a>")]
    [InlineData("((((((((((((((((ab){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}){4}")]
    public void Is_refused_with_little_memory_if_it_is_invalid_or_too_large(string pattern)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();

        Assert.StartsWith("expected a regular expression without", new RoutePatterns().FaultOf(pattern));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 * MiB);
    }

    [Fact]
    public void Shares_a_limit_on_its_size_with_the_other_patterns_of_its_service()
    {
        var patterns = new RoutePatterns();

        Assert.All((string[])["a{9000}", "b{9000}", "a{9000}"], pattern => Assert.Null(patterns.FaultOf(pattern)));
        Assert.Contains("at most 20000 elements", patterns.FaultOf("c{9000}"));
    }

    [Theory]
    [InlineData("[ab]*a[ab]{2000}c", "x")]
    [InlineData("(.{0,90}a){0,90}c", "x")]
    [InlineData(".+", "$0$0$0$0$0$0$0$0$0$0$0$0$0$0$0$0$0$0$0$0")]
    public void Is_given_up_with_bounded_memory_if_a_text_is_too_long_for_it(string text, string replacement)
    {
        var pattern = new RoutePattern(text);
        string input = new Random(1).GetString("ab", 8000);
        long before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Throws<RegexMatchTimeoutException>(() => pattern.Replace(input, replacement));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 * MiB);
    }

    // Nothing in it matches the empty text, where the engines differ.
    private static string GroupsFrom(Random random, int depth)
    {
        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
        string Item() => depth > 0 && random.Next(3) == 0 ? $"({GroupsFrom(random, depth - 1)})" : Pick("a", "b", "/", ".", "[^/]");
        string Option() => Item() + Pick("", "+", "+?", "{1,2}") + Item() + Pick("", "*", "*?", "?", "??", "{0,2}?");
        return random.Next(3) == 0 ? $"{Option()}|{Option()}" : Option();
    }
}
