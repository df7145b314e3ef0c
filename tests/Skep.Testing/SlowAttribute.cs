using Xunit.v3;

namespace Skep.Testing;

/// <summary>Marks simulations, and other tests that take seconds. <c>./test --quick</c> leaves them out.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Speed", "slow")];
}
