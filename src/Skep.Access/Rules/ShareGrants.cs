using Skep.Specs;

namespace Skep.Access.Rules;

/// <summary>Which grants apply to a share, for services and frameworks alike.</summary>
public static class ShareGrants
{
    /// <summary>Whether a grant with this label is for the whole cluster, for the share, or for a share above it.</summary>
    public static bool Covers(string label, string share) =>
        label.Length == 0 || (label.Split('=', 2) is [RolePaths.Label, var given] && RolePaths.IsWithin(share, given));
}
