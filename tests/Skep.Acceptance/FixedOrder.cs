using System.Globalization;
using Xunit.Sdk;
using Xunit.v3;

namespace Skep.Acceptance;

/// <summary>
/// Starts the longest classes first, so that none of them runs alone at the end, and all else by name. xUnit's own order depends on the
/// path of the checkout, so tests that share a cluster would follow each other differently in CI.
/// </summary>
public sealed class FixedOrder : ITestCollectionOrderer, ITestClassOrderer, ITestMethodOrderer
{
    private static readonly Dictionary<string, int> Seconds = File.ReadLines(Path.Combine(Repository.Root, "tests", "durations.txt"))
        .Where(static line => !line.StartsWith('#'))
        .Select(static line => line.Split(' ', 2))
        .ToDictionary(static row => row[1], static row => int.Parse(row[0], CultureInfo.InvariantCulture));

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> collections)
        where T : ITestCollection =>
    [
        .. collections
            .OrderByDescending(static c => Seconds.GetValueOrDefault(NameOf(c)))
            .ThenBy(static c => NameOf(c), StringComparer.Ordinal),
    ];

    public IReadOnlyCollection<T?> OrderTestClasses<T>(IReadOnlyCollection<T?> classes)
        where T : ITestClass => [.. classes.OrderBy(static c => c?.TestClassName, StringComparer.Ordinal)];

    public IReadOnlyCollection<T?> OrderTestMethods<T>(IReadOnlyCollection<T?> methods)
        where T : ITestMethod => [.. methods.OrderBy(static m => m?.MethodName, StringComparer.Ordinal)];

    // A class outside any collection has one of its own, "Test collection for CLASS (id: …)".
    private static string NameOf(ITestCollection collection) =>
        collection.TestCollectionDisplayName.Split(' ') is ["Test", "collection", "for", var name, ..]
            ? name
            : collection.TestCollectionDisplayName;
}
