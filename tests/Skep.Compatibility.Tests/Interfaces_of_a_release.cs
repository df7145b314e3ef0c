using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Skep.Access.Calls;

namespace Skep.Compatibility.Tests;

/// <summary>
/// What each release in tests/releases.txt offered still exists. The expected names come from the release's commit, so
/// regenerating a golden file or a reference page cannot hide a removal.
/// </summary>
public sealed partial class Interfaces_of_a_release
{
    public static readonly TheoryData<string> Releases = [.. SourceTree.Commits.Keys];

    // 0.2.0 has no reference pages, and its catalogue of calls has another form.
    public static readonly TheoryData<string> ReleasesSince03 = [.. SourceTree.Commits.Keys.Except(["0.2.0"])];

    // 0.3.0 replaced the placeholder type of these fields with real messages; see the changelog.
    private static readonly string[] RetypedIn03 =
        ["CommandInfo.Uris", "ContainerInfo.LinuxInfo", "HealthCheck.Http", "HealthCheck.Tcp"];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Public_members_of_the_packages_still_exist(string release)
    {
        var tree = SourceTree.Read(release);
        (string Name, int AtLeast)[] packages =
            [("Skep.Coordination.Client", 400), ("Skep.Jute", 750), ("Skep.Sketches", 190)];

        Assert.All(packages, package => AssertKept(
            PublicApi.ReadSources(tree, package.Name), PublicApi.ReadAssembly(package.Name), package.AtLeast));
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Public_members_of_Skep_Mesos_still_exist(string release)
    {
        string[] retyped = release == "0.2.0" ? RetypedIn03 : [];
        IEnumerable<string> released = PublicApi.ReadSources(SourceTree.Read(release), "Skep.Mesos")
            .Where(member => !retyped.Any(name => Regex.IsMatch(member, $@" Skep\.Mesos\.{name}(\.[gs]et)?$")));

        AssertKept(released, PublicApi.ReadAssembly("Skep.Mesos"), atLeast: 3000);
    }

    // ContractGoldenTests keeps today's file equal to the compiled contracts.
    [Theory]
    [MemberData(nameof(Releases))]
    public void Protobuf_contracts_still_exist(string release)
    {
        const string Golden = "tests/Skep.Api.Tests/contracts.golden";

        AssertKept(
            SourceTree.Read(release)[Golden].Split('\n', StringSplitOptions.RemoveEmptyEntries),
            File.ReadLines(Path.Combine(Repository.Root, Golden)),
            atLeast: 2000);
    }

    [Theory]
    [MemberData(nameof(ReleasesSince03))]
    public void REST_routes_still_exist(string release)
    {
        SyntaxNode catalogue = SourceTree.Read(release).Parse("src/Skep.Access/Calls/CallCatalogue.cs");
        IEnumerable<string> released =
            from row in catalogue.DescendantNodes().OfType<TupleExpressionSyntax>()
            where RuleForUsers().IsMatch($"{row.Arguments[1]}")
            let service = row.FirstAncestorOrSelf<InvocationExpressionSyntax>()!.ArgumentList.Arguments[0]
                .DescendantNodes().OfType<IdentifierNameSyntax>().Last() // nameof(Service)
            from method in row.Arguments[0].GetFirstToken().ValueText.Split(' ')
            select $"{service}/{method}";
        IEnumerable<ApiMethod> forUsers = CallCatalogue.All.Where(static method => method.Needs is not null);

        AssertKept(released, forUsers.Select(static method => method.Name), atLeast: 120);
    }

    [Theory]
    [MemberData(nameof(ReleasesSince03))]
    public void Documented_commands_still_exist_with_their_flags(string release)
    {
        var tree = SourceTree.Read(release);
        string[] current = [.. CommandLines.ReadPrograms()];

        AssertKept(CommandLines.ReadReference(tree["docs/reference/swarmctl.md"]), current, atLeast: 1000);
        AssertKept(CommandLines.ReadReference(tree["docs/reference/swarmd.md"]), current, atLeast: 200);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public void Flags_aliases_and_hidden_commands_in_the_sources_still_exist(string release) => AssertKept(
        CommandLines.ReadDeclaredNames(SourceTree.Read(release)),
        CommandLines.ReadPrograms().Select(static line => line.Split(' ')[^1]),
        atLeast: 200);

    [Theory]
    [MemberData(nameof(Releases))]
    public void Metrics_still_exist_with_their_types(string release)
    {
        string[] current = [.. Metrics(SourceTree.Current)];

        // A released name with an unknown part stands for the names that match it.
        IEnumerable<string> released = Metrics(SourceTree.Read(release)).Select(pattern => current.FirstOrDefault(
            name => FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false), pattern));

        Assert.DoesNotContain(current, static name => name.EndsWith(StringValues.Unknown, StringComparison.Ordinal));
        AssertKept(released, current, atLeast: 80);
    }

    // Instruments are created all over a running cluster, so both sides are read from the sources. TrafficMeter only repeats the
    // traffic process's instruments, which are found where that creates them.
    private static IEnumerable<string> Metrics(SourceTree tree) =>
        from path in tree.Paths("src", ".cs")
        where InstrumentFactory().IsMatch(tree[path])
        from call in tree.Parse(path).DescendantNodes().OfType<InvocationExpressionSyntax>()
        let factory = InstrumentFactory().Match($"{(call.Expression as MemberAccessExpressionSyntax)?.Name}")
        where factory.Success
        from name in StringValues.Evaluate(call.ArgumentList.Arguments[0].Expression, tree)
        where name != StringValues.Unknown || Path.GetFileName(path) != "TrafficMeter.cs"
        select $"{factory.Groups["type"].Value} {name}";

    /// <param name="atLeast">Fewer released names mean that they were not read properly.</param>
    private static void AssertKept(IEnumerable<string> released, IEnumerable<string> current, int atLeast)
    {
        string[] expected = [.. released.Distinct()];
        string[] missing = [.. expected.Except(current)];
        TestContext.Current.TestOutputHelper?.WriteLine($"{expected.Length} released names");

        Assert.True(missing.Length == 0, $"These were released, and must be restored:\n{string.Join('\n', missing)}");
        Assert.True(expected.Length >= atLeast, $"Read {expected.Length} released names; expected {atLeast} or more");
    }

    [GeneratedRegex(@"\b(Read|Write|AtLeader)\((?!Closed\))|\bUsers = ")]
    private static partial Regex RuleForUsers();

    [GeneratedRegex(@"\bCreate(Observable)?(?<type>Counter|UpDownCounter|Gauge|Histogram)\b")]
    private static partial Regex InstrumentFactory();
}
