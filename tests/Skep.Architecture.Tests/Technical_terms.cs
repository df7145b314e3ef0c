using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

/// <summary>Messages, docs, comments and identifiers use the field's terms, so that nobody has to translate and searches work.</summary>
public sealed partial class Technical_terms
{
    // Only the clear cases. A released name is exempt where it is written as code: in backticks, in <c>, or as a string of one word.
    private static readonly (string Paraphrase, string Term)[] Prose =
    [
        ("folders?", "directory"),
        ("answer(s|ed|ing)?", "response, or respond"),
        ("anew", "again"),
        ("under way", "in progress, or in flight"),
        ("(go|goes|going|went) on", "continue"),
        ("for good", "permanently"),
        ("mend(s|ed|ing)?", "fix, or repair"),
        ("patience|time-outs?", "timeout"),
        ("damage[ds]?", "corrupt, or corruption"),
        ("packed", "compressed"),
        ("audit lists?", "audit log"),
        ("founders?|founding", "bootstrap"),
        ("(turn|turns|turned) away", "reject"),
        ("rights", "permissions, or ACLs"),
        ("people", "users"),
        ("figures", "metrics, or results"),
        ("(no|has|have|had|make|makes|enough|without) room", "capacity, or free space"),
        ("(writes|reads|requests|records|packets|bytes|calls|times|tasks|[KMG]i?B) a second", "per second"),
        ("(Skep's|new|old) programs", "binaries"),
    ];

    private static readonly (string Paraphrase, string Term)[] Identifiers =
    [
        (@"\b_?[Mm]ost[A-Z]", "Max"),
        (@"\b_?[Ll]east[A-Z]", "Min"),
        ("[Pp]atience", "Timeout"),
        ("Anew", "Again"),
        ("[Dd]amaged", "Corrupt"),
        ("AuditList", "AuditLog"),
    ];

    // A JSON value, an alias, and two parameters in the NuGet packages.
    private static readonly string[] ReleasedTexts =
        ["\"does not answer\"", "(also rights)", "leastElementBytes", "TryAcquireAsync(TimeSpan patience", "Predecessor, patience"];

    private static readonly Regex AnyParaphrase = new(
        $@"(?<![\w./=-])({string.Join('|', Prose.Select(static row => row.Paraphrase))})(?![\w/=(]|\.\w)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.Compiled);

    [Fact]
    public void Are_used_in_messages_comments_and_docs() => AssertNone(
        from file in Files("*.md", "src/*.cs", "src/*.proto", "bench/*.cs", "docs/*.cs", "web/console/*.ts*", "eng/*", "run", "test")
        from line in File.ReadLines(Path.Combine(Repository.Root, file)).Index()
        from finding in ParaphrasesIn(line.Item, Path.GetExtension(file))
        where !ReleasedTexts.Any(line.Item.Contains)
        select $"{file}:{line.Index + 1}: {finding}");

    [Fact]
    public void Are_used_in_identifiers() => AssertNone(
        from file in Files("src/*.cs")
        from line in File.ReadLines(Path.Combine(Repository.Root, file))
        where !ReleasedTexts.Any(line.Contains)
        let code = TextInCode().Replace(line, "")
        from row in Identifiers
        from match in Regex.Matches(code, row.Paraphrase)
        select $"{file}: write {row.Term}, not {match.Value}");

    [Theory]
    [InlineData("The log is in that folder.", ".md", "write \"directory\", not \"folder\"")]
    [InlineData("    throw new IOException($\"{path} is damaged\");", ".cs", "write \"corrupt, or corruption\", not \"damaged\"")]
    [InlineData("    Run(); // Go on with the next.", ".cs", "write \"continue\", not \"Go on\"")]
    [InlineData("      <p>No people yet</p>", ".tsx", "write \"users\", not \"people\"")]
    [InlineData("The field `mend` has the fix.", ".md", null)]
    [InlineData("    json.WriteString(\"mend\", $\"run {reason.Mend} first\");", ".cs", null)]
    public void A_paraphrase_is_reported_with_its_replacement(string line, string extension, string? finding) =>
        Assert.Equal(finding, ParaphrasesIn(line, extension).SingleOrDefault());

    private static IEnumerable<string> ParaphrasesIn(string line, string extension)
    {
        IEnumerable<string> texts = extension switch
        {
            ".md" => [Backticks().Replace(line, "…")],
            ".tsx" => TextInCode().Matches(line).Concat(TextInMarkup().Matches(line)).Select(static match => match.Value),
            _ => TextInCode().Matches(line).Select(static match => match.Value),
        };
        return from text in texts
               where text.Contains(' ', StringComparison.Ordinal) || extension == ".tsx" && text[0] == '>'
               from match in AnyParaphrase.Matches(CodeInText().Replace(text, "…"))
               let row = Prose.First(row => Regex.IsMatch(match.Value, $"^({row.Paraphrase})$", RegexOptions.IgnoreCase))
               select $"write \"{row.Term}\", not \"{match.Value}\"";
    }

    private static string[] Files(params string[] patterns)
    {
        string[] files = Bash.Run(Repository.Root, """git ls-files --cached --others --exclude-standard -- "$@" """, patterns).Output
            .Split('\n').Where(static file => File.Exists(Path.Combine(Repository.Root, file))).ToArray();
        Assert.NotEmpty(files);
        return files;
    }

    private static void AssertNone(IEnumerable<string> findings)
    {
        string report = string.Join('\n', findings);
        Assert.True(report.Length == 0, report);
    }

    // A string, or a comment.
    [GeneratedRegex("""
        "(\\.|[^"\\])*"|`[^`]*`|(^|\s)(//|/?\*|#)[/* ].*
        """)]
    private static partial Regex TextInCode();

    [GeneratedRegex(@"(?<![=-])>[^<>=;]+<|^\s*[A-Za-z][^<>=;()]* [^<>=;()]*$")]
    private static partial Regex TextInMarkup();

    [GeneratedRegex("`[^`]*`")]
    private static partial Regex Backticks();

    [GeneratedRegex(@"\{[^{}]*\}|<c>.*?</c>|<[a-z]+ [^>]*>|(?<=\s)`[^`]*`")]
    private static partial Regex CodeInText();
}
