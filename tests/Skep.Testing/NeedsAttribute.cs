using Xunit.v3;

namespace Skep.Testing;

/// <summary>
/// Marks tests that need more than the SDK, bash, coreutils and git. Plain <c>./test</c> leaves them out, and
/// <see cref="NeedsFramework"/> skips them where a need is not met. The needs of assembly, class and method add up.
/// </summary>
/// <param name="needs">Constants of <see cref="Need"/>, and Debian packages of tests/packages.txt.</param>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class NeedsAttribute(params string[] needs) : Attribute, ITraitAttribute
{
    public const string Trait = "Needs";

    public IReadOnlyList<string> Needs => needs;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new("Tier", "needs"), .. needs.Select(static need => KeyValuePair.Create(Trait, need))];
}
