using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

public sealed partial class Names_of_test_classes
{
    [Fact]
    public void Are_a_subject_followed_by_Tests_or_the_start_of_a_sentence() => Assert.Empty(
        from file in Repository.CodeFiles("tests")
        from match in ClassWithTests().Matches(File.ReadAllText(file))
        let name = match.Groups["name"].Value
        where !name.EndsWith("Tests", StringComparison.Ordinal) && !name.Contains('_', StringComparison.Ordinal)
        select name);

    [GeneratedRegex(@"^public [a-z ]*class (?<name>\w+)\b.*(?<!;)\n((?!\}).*\n)*?    \[(Fact|Theory)", RegexOptions.Multiline)]
    private static partial Regex ClassWithTests();
}
