using System.Reflection;
using System.Text.RegularExpressions;

namespace Skep.Architecture.Tests;

public sealed partial class Needs_of_tests
{
    [Fact]
    public void Name_only_packages_that_can_be_installed()
    {
        (string File, string Package)[] named =
        [
            .. from file in Repository.CodeFiles("tests")
               from attribute in NeedsInCode().Matches(File.ReadAllText(file))
               from package in Quoted().Matches(attribute.Value)
               select (Path.GetRelativePath(Repository.Root, file), package.Groups[1].Value),
        ];

        Assert.NotEmpty(named);
        Assert.Empty(named
            .Where(static need => !DebianPackages.IsListed(need.Package))
            .Select(static need => $"{need.File} needs {need.Package}: add a row to tests/packages.txt"));
        Assert.All(Need.PackagesOf(Need.Docker), static package => Assert.True(DebianPackages.IsListed(package), package));
    }

    [Fact]
    public void Are_checked_by_the_framework_of_every_test_project() => Assert.True(
        Assembly.GetExecutingAssembly().GetCustomAttribute<TestFrameworkAttribute>()?.FrameworkType == typeof(NeedsFramework),
        "Directory.Build.props must import tests/Skep.Testing/TestProject.props for test projects.");

    [Fact]
    public void Are_traits_by_which_a_run_selects() => Assert.Equal(
        [new("Tier", "needs"), new("Needs", "root"), new KeyValuePair<string, string>("Needs", "zsh")],
        new NeedsAttribute(Need.Root, "zsh").GetTraits());

    [Theory]
    [InlineData("root zsh", true, null)]
    [InlineData("zsh", false, null)]
    [InlineData("root zsh", false, "Needs root.")]
    [InlineData("unzip zsh", false, "Needs the package unzip; ./test --install installs it.")]
    [InlineData("docker", false, "Needs root. Needs the packages busybox-static, docker.io; ./test --install installs them.")]
    public void Are_named_where_they_are_not_met(string needs, bool isRoot, string? whyNot) =>
        Assert.Equal(whyNot, Need.WhyNot(needs.Split(' '), isRoot, isInstalled: static package => package == "zsh"));

    [GeneratedRegex(@"(?<=\[|\[assembly: |, )Needs\([^)]*\)(?=[\],])")]
    private static partial Regex NeedsInCode();

    [GeneratedRegex("\"([^\"]*)\"")]
    private static partial Regex Quoted();
}
