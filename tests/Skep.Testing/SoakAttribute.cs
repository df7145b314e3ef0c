using Xunit.v3;

namespace Skep.Testing;

/// <summary>Marks acceptance tests that wait for minutes. Only <c>./test --soak</c> runs them.</summary>
[AttributeUsage(AttributeTargets.Class)]
public sealed class SoakAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Speed", "soak")];
}
