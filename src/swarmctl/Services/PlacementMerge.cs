using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Connection;
using Swarmctl.Flags;
using F = Swarmctl.Services.ServiceFlags;

namespace Swarmctl.Services;

/// <summary>The constraints and preferences that decide where tasks run.</summary>
internal static class PlacementMerge
{
    private const string Spread = "spread";

    public static Placement? Merge(Session s, Placement? present)
    {
        Placement placement = present ?? new();
        F.Constraint.Merge(
            s, placement.Constraints, flag => s.Values(flag).Select(c => Checked(c, flag.Name)), Normal, keyOfRemoved: Normal);
        F.PlacementPref.Merge(
            s,
            placement.Preferences,
            flag => s.Values(flag).Select(p => Preference(p, flag.Name)),
            p => $"{Spread}={p.Spread?.SpreadDescriptor}");
        placement.MaxReplicas = s.Number(F.ReplicasMaxPerNode, placement.MaxReplicas);
        return present is null && placement.Equals(new()) ? null : placement;
    }

    // Managers accept an unknown key, as SwarmKit's do, and then find no node.
    private static string Checked(string constraint, string flag)
    {
        int end = constraint.AsSpan().IndexOfAny('=', '!');
        if (end < 0)
        {
            return constraint; // the manager's error names the valid operators
        }
        string key = constraint[..end].Trim();
        if (!PlacementKeys.IsKnown(key))
        {
            throw new UserException(
                $"invalid argument \"{constraint}\" for {flag}: there is no \"{key}\"; did you mean "
                + $"{PlacementKeys.Nearest(key)}{constraint[end..]}?");
        }
        bool isRole = key.Equals("node.role", StringComparison.OrdinalIgnoreCase) && constraint[(end + 1)..].StartsWith('=');
        return !isRole || WireNames.TryParse(constraint[(end + 2)..].Trim(), out NodeRole _)
            ? constraint
            : throw new UserException($"invalid argument \"{constraint}\" for {flag}: the role of a node is manager or worker");
    }

    // Spaces around the operator have no meaning.
    private static string Normal(string constraint) =>
        string.Join("==", constraint.Split("==").Select(p => string.Join("!=", p.Split("!=").Select(q => q.Trim()))));

    private static PlacementPreference Preference(string text, string flag)
    {
        string[] parts = text.Split('=', 2, StringSplitOptions.TrimEntries);
        return parts.Length == 2 && parts[0] == Spread && PlacementKeys.IsKnown(parts[1])
            ? new() { Spread = new() { SpreadDescriptor = parts[1] } }
            : throw new UserException(
                $"invalid argument \"{text}\" for {flag}: expected spread= and a property of nodes, such as "
                + $"spread={(parts.Length == 2 ? PlacementKeys.Nearest(parts[1]) : "node.labels.zone")}");
    }
}
