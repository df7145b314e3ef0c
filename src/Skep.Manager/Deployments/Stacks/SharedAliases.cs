using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Finds the aliases that a stack's services share with services outside it, on a network of both. Pure.</summary>
internal sealed class SharedAliases(StackObjects objects, LabelScope scope)
{
    private readonly Lazy<ILookup<(string Network, string Alias), Service>> _others = new(() =>
        objects.All.OfType<Service>().Where(service => !objects.Owns(service))
            .SelectMany(static service => AliasesOf(service.Spec), static (service, alias) => (Service: service, Alias: alias))
            .ToLookup(static other => other.Alias, static other => other.Service));

    /// <summary>A warning for each that the service gets with this deployment.</summary>
    public IEnumerable<SpecProblem> WarningsFor(ResolvedService service) =>
        from added in AliasesOf(service.Spec).Except(AliasesOf(service.Stored?.Spec))
        let other = _others.Value[added].FirstOrDefault()
        where other is not null
        let network = objects.Find(typeof(Network), added.Network)
        let holder = scope.Allows(other.Spec.Annotations) ? StackObjects.NameOf(other) : "a service outside the stack"
        let networkName = network is null ? added.Network : StackObjects.NameOf(network)
        select new SpecProblem
        {
            Field = "task.networks",
            Message = $"{holder} also has the name {UserText.Short(added.Alias)} on network {networkName}. Each stack resolves it to its "
                + $"own service, but others on the network get both, so they should use {service.Name}",
        };

    private static IEnumerable<(string Network, string Alias)> AliasesOf(ServiceSpec? spec) =>
        SpecReferences.NetworksOf(spec).SelectMany(static n => n.Aliases, static (n, alias) => (n.Target, alias.ToLowerInvariant()));
}
