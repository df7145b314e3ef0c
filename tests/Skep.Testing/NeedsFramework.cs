using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Skep.Testing;

/// <summary>
/// xUnit, except that it skips the tests whose <see cref="NeedsAttribute"/> is not met. It does so when it discovers
/// them, because xUnit's hooks for attributes run only after the fixtures and the constructor, which would fail first.
/// </summary>
public sealed class NeedsFramework : XunitTestFramework
{
    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer(((XunitTestFrameworkDiscoverer)base.CreateDiscoverer(assembly)).TestAssembly);

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod method, ITestFrameworkDiscoveryOptions options, Func<ITestCase, ValueTask<bool>> found)
        {
            IReadOnlyCollection<string> needs = method.Traits.GetValueOrDefault(NeedsAttribute.Trait) ?? [];
            string? whyNot = Need.WhyNot(needs, Environment.IsPrivilegedProcess, DebianPackages.IsInstalled);
            if (whyNot is null || method.FactAttributes.Count == 0)
            {
                return base.FindTestsForMethod(method, options, found);
            }
            return found(new XunitTestCase(
                method,
                $"{method.TestClass.TestClassName}.{method.MethodName}",
                UniqueIDGenerator.ForTestCase(method.UniqueID, null, null),
                @explicit: false,
                skipReason: whyNot,
                traits: TestIntrospectionHelper.GetTraits(method, dataRow: null)));
        }
    }
}
