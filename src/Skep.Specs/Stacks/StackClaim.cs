using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>
/// What a deployment adds to its stack: an owner, and new volumes. Authorization and planning both use it, so they agree. Pure.
/// </summary>
/// <param name="Access">The stack's record after the deployment.</param>
/// <param name="Error">Why the request cannot be deployed, or null.</param>
public sealed record StackClaim(StackAccess Access, string? Error = null)
{
    /// <summary>Decides, and adds the owner's label and the marks of its volumes to the request's stack.</summary>
    /// <param name="isNew">Whether no node is known to have a volume.</param>
    public static StackClaim Apply(DeployStackRequest request, StackAccess stored, StackObjects objects, Func<string, bool> isNew)
    {
        StackAccess access = stored.Clone();
        if (request.Owner.Length > 0 && WhyNotOwner(request, access, objects, request.Owner) is { } refusal)
        {
            return new(stored, refusal);
        }
        if ((request.Owner.Length > 0 ? request.Owner : ImpliedOwner(request, access, objects)) is { } owner)
        {
            access.SetOwner(owner);
        }
        if (!access.Covers(request.AnyLabel))
        {
            return new(stored);
        }

        // Any team can take a free name. Others must not hand their objects to it by accident.
        bool isOutsider = !access.IsOwnedBy(request.AnyLabel);
        access.IsConfirmed |= isOutsider && request.Owner.Length > 0;
        int labeled = AnnotationsIn(request.Stack).Count(annotations => access.AddOwnerTo(annotations.Labels));
        if (labeled > 0 && isOutsider && !access.IsConfirmed)
        {
            return new(
                stored,
                $"stack {UserText.Short(access.Name)} belongs to {access.Owner}, whose users would get all that you deploy in it: confirm "
                + $"that with --owner {access.Owner}, or choose another name");
        }

        int room = OwnedVolumes.MaxPerStack - access.CheckedVolumes.Count - access.TrustedVolumes.Count;
        List<string> created = [.. UnusedVolumes(request.Stack, access, objects).Where(isNew).Take(room)];
        bool isForTeam = request.AnyLabel.Count > 0 || access.Owner.Length > 0;
        (isForTeam ? access.CheckedVolumes : access.TrustedVolumes).Add(created);
        foreach (ServiceSpec spec in SpecsIn(request.Stack))
        {
            OwnedVolumes.Mark(spec, access);
        }
        return new(access);
    }

    /// <summary>The mounts of all services.</summary>
    public static IEnumerable<Mount> MountsIn(StackSpec stack) => SpecsIn(stack).SelectMany(MountsOf);

    // A role for the stack's own label needs no other.
    private static string? ImpliedOwner(DeployStackRequest request, StackAccess access, StackObjects objects)
    {
        if (access.Owner.Length > 0 || access.Covers(request.AnyLabel))
        {
            return null;
        }
        string? team = StackOwners.TeamOf(request.AnyLabel, [.. SpecsIn(request.Stack).Select(static spec => spec.Annotations)]);
        return team is not null && WhyNotOwner(request, access, objects, team) is null ? team : null;
    }

    private static string? WhyNotOwner(DeployStackRequest request, StackAccess access, StackObjects objects, string label)
    {
        if (StackOwners.WhyNot(access, label, objects.Members) is { } why)
        {
            return why;
        }
        if (access.Owner == label)
        {
            return null;
        }
        bool isClusterWide = request.AnyLabel.Count == 0;
        if (!isClusterWide && !request.AnyLabel.Contains(label))
        {
            return $"naming the owner {label} needs the operator role for that label, or for the whole cluster";
        }
        return access.Grants.Count > 0 || (access.HasAssets() && !isClusterWide)
            ? $"stack {UserText.Short(access.Name)} has grants or volumes, so only an administrator can name its owner: "
                + StackGrants.CommandFor(access.Name, label, [])
            : null;
    }

    // A copy of a project's directory is an import.
    private static IEnumerable<string> UnusedVolumes(StackSpec stack, StackAccess access, StackObjects objects) => MountsIn(stack)
        .Where(mount => OwnedVolumes.IsDeclaredBy(mount, stack.Name)).Select(static mount => mount.Source)
        .Except(objects.All.OfType<Service>().SelectMany(static service => MountsOf(service.Spec)).Select(static mount => mount.Source))
        .Except(stack.Directories.Where(static d => d.Kind == ProjectDirectory.Types.Kind.Copy).Select(static d => d.Volume))
        .Where(volume => !access.Owns(volume) && !access.Grants.Contains(StackGrants.OfVolume(volume)));

    private static IEnumerable<Mount> MountsOf(ServiceSpec? spec) => spec?.Task?.Container?.Mounts ?? [];

    private static IEnumerable<ServiceSpec> SpecsIn(StackSpec stack) => stack.Services.Select(static s => s.Spec).OfType<ServiceSpec>();

    private static IEnumerable<Annotations> AnnotationsIn(StackSpec stack) => SpecsIn(stack).Select(static spec => spec.Annotations)
        .Concat(stack.Networks.Select(static spec => spec.Annotations))
        .Concat(stack.Secrets.Select(static spec => spec.Annotations))
        .Concat(stack.Configs.Select(static spec => spec.Annotations))
        .OfType<Annotations>();
}
