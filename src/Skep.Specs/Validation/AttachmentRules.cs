using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Validation;

/// <summary>Validates the networks of a service. What the stored spec already has is accepted, so that it can be updated.</summary>
public static class AttachmentRules
{
    /// <summary>The maximum number of networks of a service.</summary>
    public const int MaxNetworks = 64;

    /// <summary>The maximum number of aliases of a service on one network.</summary>
    public const int MaxAliases = 64;

    private const int MaxNameLength = 253;
    private const int MaxLabelLength = 63;

    /// <summary>Adds the errors of a new or updated spec.</summary>
    /// <param name="stored">The spec before an update; null for a new service.</param>
    /// <param name="find">Finds a network by its ID.</param>
    public static void Check(ServiceSpec spec, ServiceSpec? stored, Func<string, Network?> find, SpecErrors errors)
    {
        ILookup<string, NetworkAttachmentConfig> had = SpecReferences.NetworksOf(stored).ToLookup(static n => n.Target);
        int count = SpecReferences.NetworksOf(spec).Count();
        if (count > Math.Max(MaxNetworks, SpecReferences.NetworksOf(stored).Count()))
        {
            errors.Add("task.networks", $"the service has {count} networks, and the limit is {MaxNetworks}: remove some");
            return;
        }
        foreach ((NetworkAttachmentConfig attachment, SpecErrors at) in errors.Each("task.networks", SpecReferences.NetworksOf(spec)))
        {
            Network? network = find(attachment.Target);
            string name = UserText.Short(network?.Spec?.Annotations?.Name ?? attachment.Target);
            at.AddIf(
                IsProcess(spec) && network is not null && !EngineNetworks.Has(network)
                    && !(IsProcess(stored) && had.Contains(attachment.Target)),
                "target",
                $"a process cannot attach to network {name}, because it uses its node's network: remove --network, or run it in a "
                + "container");
            CheckAliases(attachment.Aliases, [.. had[attachment.Target].SelectMany(static n => n.Aliases)], name, at);
        }
    }

    private static void CheckAliases(IList<string> aliases, List<string> had, string network, SpecErrors errors)
    {
        if (aliases.Count > Math.Max(MaxAliases, had.Count))
        {
            errors.Add(
                "aliases", $"the service has {aliases.Count} aliases on network {network}, and the limit is {MaxAliases}: remove some");
            return;
        }
        foreach (string alias in aliases.Except(had).Where(static alias => !IsDnsName(alias)))
        {
            errors.Add(
                "aliases",
                $"invalid alias {UserText.Quote(UserText.Short(alias))} on network {network}: expected a DNS name of at most "
                + $"{MaxNameLength} characters, with 1 to {MaxLabelLength} letters, digits, hyphens or underscores between dots");
        }
    }

    private static bool IsProcess(ServiceSpec? spec) => spec?.Task?.Generic?.Kind == NodeTraits.ProcessRuntime;

    /// <summary>Whether a container that is not a task may have this name. With a dot, any node could claim a public one.</summary>
    public static bool IsContainerAlias(string name) => IsDnsName(name) && !name.Contains('.', StringComparison.Ordinal);

    /// <summary>Whether a name can be an alias.</summary>
    public static bool IsDnsName(string name) => name.Length <= MaxNameLength && name.Split('.').All(static label =>
        label.Length is > 0 and <= MaxLabelLength && label.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'));
}
