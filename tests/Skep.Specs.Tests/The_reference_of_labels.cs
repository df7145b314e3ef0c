using System.Text.RegularExpressions;
using Skep.Specs.Labels;

namespace Skep.Specs.Tests;

public sealed partial class The_reference_of_labels
{
    private static readonly string Page = File.ReadAllText(Path.Combine(Repository.Root, "docs/reference/labels.md"));

    [Fact]
    public void Agrees_with_each_row_of_the_catalogue() => Assert.All(SkepLabels.All, label =>
    {
        string permission = $"{label.Permission}".Replace("Cluster", "cluster ", StringComparison.Ordinal);
        Assert.Contains(
            $"| `{label.Name}` | {permission} | {(label.ReplacesTasks ? "yes" : "no")} | {(label.NeedsNode ? "Skep" : "any |")}",
            Page,
            StringComparison.OrdinalIgnoreCase);
    });

    [Fact]
    public void Lists_exactly_the_labels_that_the_sources_declare()
    {
        string[] noLabels =
        [
            "skep.account.v1", "skep.caller", "skep.dataplane", "skep.exposed", "skep.group", "skep.host.v1", "skep.image-name.v1",
            "skep.image.v1", "skep.image-volume", "skep.internal", "skep.lapsed-secret.v1", "skep.principal", "skep.user-change.v1",
        ];
        IEnumerable<string> declared = Repository.CodeFiles("src")
            .SelectMany(static file => Constant().Matches(File.ReadAllText(file))).Select(static match => match.Groups[1].Value)
            .Concat(SkepLabels.All.Select(static label => label.Name)).Except(noLabels);

        Assert.Equal(declared.Order(), Row().Matches(Page).Select(static match => match.Groups[1].Value).Distinct().Order());
    }

    [GeneratedRegex("""const string \w+ = "(skep\.[a-z0-9.-]*[a-z0-9])";""")]
    private static partial Regex Constant();

    [GeneratedRegex(@"^\| `(skep\.[^`]+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
