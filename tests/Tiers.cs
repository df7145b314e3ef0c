using Xunit.v3;

namespace Skep.Testing;

/// <summary>Marks simulations, and tests that need root or another program. <c>./test --quick</c> leaves them out.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class IntegrationAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "integration")];
}

/// <summary>
/// Marks tests of browsers, desktops, installation, upgrades, storms, DPDK and third-party clients. Only <c>./test --full</c> and
/// <c>./test PROJECT</c> run them.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class FullOnlyAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "full")];
}
