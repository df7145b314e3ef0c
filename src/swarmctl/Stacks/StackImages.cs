using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Flags;
using Skep.Specs.Labels;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Services;

namespace Swarmctl.Stacks;

/// <summary>Adds digests and registry logins to the services of a stack.</summary>
internal static class StackImages
{
    private static readonly Option<string> Resolve = CommonFlags.Text(
        "--resolve-image",
        "Pin tags to their digests in the registry: always, changed or never (default always; never if $SWARM_NO_RESOLVE_IMAGE is 1)");
    private static readonly Option<bool> WithRegistryAuth = new(ServiceFlags.WithRegistryAuth.Name)
    {
        Description = "Send the registry credentials from Docker's config file to the nodes",
    };

    public static readonly Option[] Flags = [Resolve, WithRegistryAuth];

    /// <param name="builds">Its services keep their present image of the cluster until the new one is pushed.</param>
    public static async Task ApplyAsync(Session s, StackSpec stack, StackBuilds? builds, CancellationToken ct)
    {
        string mode = s.Has(Resolve) ? Choice.Of(s, Resolve, "always", "changed", "never")
            : ImagePin.SkipsByDefault(s) ? "never" : "always";
        var deployed = (await StackCalls.ServicesAsync(s, stack.Name, ct))
            .ToDictionary(static x => x.Spec.Annotations.Name, static x => x.Spec.Task?.Container?.Image);
        Dictionary<string, ContainerSpec.Types.PullOptions?> logins = [];
        List<(ServiceSpec, string?)> toResolve = [];
        foreach (StackService service in stack.Services)
        {
            ServiceSpec spec = service.Spec;
            if (spec.Task?.Container is not { } container || !ImageReference.TryParse(container.Image, out ImageReference? image))
            {
                continue;
            }
            string? present = deployed.GetValueOrDefault(spec.Annotations.Name);
            if (builds?.IsBuilt(spec) == true)
            {
                // The first plan precedes the push, so it cannot name an image of the cluster that does not exist yet.
                container.Image = ClusterImage.Is(present) ? present
                    : ClusterImage.Of(container.Image) is { } own ? $"{own.Name}:{own.Tag}"
                    : container.Image;
                continue;
            }
            if (SkepLabels.Requested(spec)[SkepLabels.Pull] is not null)
            {
                continue;
            }
            if ((mode != "always" || service.KeepsDigest) && image.Digest is null && ImagePin.HasTagOf(present, image))
            {
                container.Image = present;
            }
            else if (mode != "never")
            {
                toResolve.Add((spec, present));
            }
            if (s.Flags.GetValue(WithRegistryAuth) && !logins.ContainsKey(image.Domain))
            {
                logins[image.Domain] = await SpecMerge.PullOptionsAsync(s, image.Domain, ct);
            }
            container.PullOptions = logins.GetValueOrDefault(image.Domain);
        }
        await new ImagePin(s, $"{Resolve.Name} never").ApplyAsync(toResolve, ct);
    }
}
