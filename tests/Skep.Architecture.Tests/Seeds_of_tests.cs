using System.Text.RegularExpressions;
using CsCheck;

namespace Skep.Architecture.Tests;

/// <summary>A test has the same inputs in every run, so that a commit never fails for an older bug.</summary>
public sealed partial class Seeds_of_tests
{
    [Fact]
    public void Come_from_Seeds_and_ForAll() => Assert.Empty(
        from file in Repository.CodeFiles("tests")
        let name = Path.GetRelativePath(Repository.Root, file)
        let project = name.Split('/')[1]
        where project.EndsWith(".Tests", StringComparison.Ordinal) || project == "Skep.Simulation"
        from line in File.ReadLines(file).Index()
        where Unseeded().IsMatch(line.Item)
        select $"{name}:{line.Index + 1}: use ForAll for a property, or a Random with a seed such as Seeds.First");

    [Fact]
    public void Fix_every_input_of_a_property()
    {
        List<long> first = [], second = [];

        Gen.Long.ForAll(first.Add, iter: 200);
        Gen.Long.ForAll(second.Add, iter: 200);

        Assert.Equal(200, first.Count);
        Assert.InRange(first.Distinct().Count(), 100, 200);
        Assert.Equal(first, second);
    }

    [Fact]
    public void Replay_the_shrunk_input_of_a_property_that_fails()
    {
        Gen<int> inputs = Gen.Int[0, 20];

        CsCheckException failure = Assert.Throws<CsCheckException>(() => inputs.ForAll(static n => n < 10, iter: 5_000));

        string seed = ReplaySeed().Match(failure.Message).Groups[1].Value;
        Assert.Equal(10, inputs.Generate(PCG.Parse(seed), null, out _));
    }

    [GeneratedRegex(@"\.Sample\w*\((?!\))|\bRandom\.Shared\b|\bnew Random\(\)|\bRandom \w+ = new\(\)")]
    private static partial Regex Unseeded();

    [GeneratedRegex(@"CsCheck_Seed=([\w-]+)")]
    private static partial Regex ReplaySeed();
}
