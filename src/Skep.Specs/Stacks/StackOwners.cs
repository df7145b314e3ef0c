using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>
/// The owner of a stack: the label of a team's role, which deployments put on all its objects. A caller is given as the labels of its
/// roles: none for the whole cluster. Pure.
/// </summary>
public static class StackOwners
{
    public const int MaxLabelChars = 300;

    /// <summary>The label that all objects of a stack have, as KEY=VALUE.</summary>
    public static string LabelOf(string stack) => $"{StackLabels.Namespace}={stack}";

    /// <summary>Whether a caller's roles are for the whole stack, and not only for some of its objects.</summary>
    public static bool Covers(this StackAccess stack, IReadOnlyCollection<string> anyLabel) =>
        anyLabel.Count == 0 || anyLabel.Contains(LabelOf(stack.Name)) || stack.IsOwnedBy(anyLabel);

    public static bool IsOwnedBy(this StackAccess stack, IReadOnlyCollection<string> anyLabel) =>
        stack.Owner.Length > 0 && anyLabel.Contains(stack.Owner);

    /// <summary>Whether it has volumes or grants, which are kept for its owner after its removal.</summary>
    public static bool HasAssets(this StackAccess stack) =>
        stack.Grants.Count + stack.CheckedVolumes.Count + stack.TrustedVolumes.Count > 0;

    /// <summary>Whether a label can name a team. Skep's own labels and that of a stack have other meanings.</summary>
    public static bool CanOwn(string label) =>
        label.Length <= MaxLabelChars && label.Split('=', 2) is [{ Length: > 0 } key, _] && key != StackLabels.Namespace
        && !key.StartsWith(SkepLabels.Prefix, StringComparison.Ordinal);

    /// <summary>The label of the caller's team; null if there is none, or it is ambiguous.</summary>
    /// <param name="services">If the caller has several teams, the one whose label all these have is meant.</param>
    public static string? TeamOf(IEnumerable<string> anyLabel, IReadOnlyCollection<Annotations?> services)
    {
        List<string> teams = [.. anyLabel.Where(CanOwn).Distinct()];
        if (teams.Count > 1)
        {
            teams.RemoveAll(team => !services.All(new LabelScope([team]).Allows));
        }
        return teams is [var only] ? only : null;
    }

    /// <summary>Why a label cannot become the owner of a stack with these objects; null if it can, or is already.</summary>
    public static string? WhyNot(StackAccess stack, string label, IEnumerable<IStoreObject> members)
    {
        string name = UserText.Short(stack.Name);
        if (!CanOwn(label))
        {
            return $"invalid owner {UserText.Quote(UserText.Short(label))}: expected the label of a team's role, such as team=shop";
        }
        if (stack.Owner.Length > 0)
        {
            return stack.Owner == label ? null
                : $"stack {name} has another owner. To change that, remove it, run swarmctl stack revoke --all {name}, and deploy it";
        }
        return members.Select(StackObjects.AnnotationsOf).All(new LabelScope([label]).Allows) ? null
            : $"stack {name} has objects without the label {label}, so it cannot get that owner. A role for {LabelOf(name)} covers them";
    }

    /// <summary>
    /// Gives a stack its first owner. Its volumes may be those of an earlier stack of that name, so they are not handed over.
    /// </summary>
    public static void SetOwner(this StackAccess stack, string label)
    {
        if (stack.Owner != label)
        {
            stack.Owner = label;
            stack.CheckedVolumes.Clear();
            stack.TrustedVolumes.Clear();
            stack.SharedWith.Clear();
        }
    }

    /// <summary>Adds the owner's label, unless its key is there already.</summary>
    /// <returns>Whether it was added.</returns>
    public static bool AddOwnerTo(this StackAccess stack, IDictionary<string, string> labels) =>
        stack.Owner.Split('=', 2) is [var key, var value] && labels.TryAdd(key, value);
}
