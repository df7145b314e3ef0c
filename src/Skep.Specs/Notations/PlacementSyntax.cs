using Docker.Swarmkit.V1;
using Skep.Api;

namespace Skep.Specs.Notations;

/// <summary>Placement constraints (<c>node.role==worker</c>) and preferences (<c>spread=node.labels.zone</c>).</summary>
public static class PlacementSyntax
{
    /// <summary>Returns the constraint if its key exists. Managers accept an unknown key, as SwarmKit's do, and find no node.</summary>
    public static string ParseConstraint(string text)
    {
        int end = text.AsSpan().IndexOfAny('=', '!');
        if (end < 0)
        {
            return text; // the manager's error names the valid operators
        }
        string key = text[..end].Trim();
        if (!PlacementKeys.IsKnown(key))
        {
            throw new NotationException(text, $"unknown key \"{key}\"; did you mean {PlacementKeys.Nearest(key)}{text[end..]}?");
        }
        bool isRole = key.Equals("node.role", StringComparison.OrdinalIgnoreCase) && text[(end + 1)..].StartsWith('=');
        return !isRole || WireNames.TryParse(text[(end + 2)..].Trim(), out NodeRole _)
            ? text
            : throw new NotationException(text, "the role of a node is manager or worker");
    }

    /// <summary>Removes the spaces around the operator of a constraint, which have no meaning.</summary>
    public static string Normalize(string constraint) =>
        string.Join("==", constraint.Split("==").Select(p => string.Join("!=", p.Split("!=").Select(q => q.Trim()))));

    public static PlacementPreference ParsePreference(string text)
    {
        string[] parts = text.Split('=', 2, StringSplitOptions.TrimEntries);
        return parts is ["spread", string key] && PlacementKeys.IsKnown(key)
            ? new() { Spread = new() { SpreadDescriptor = key } }
            : throw new NotationException(
                text,
                "expected spread= and a node attribute, such as spread="
                + (parts.Length == 2 ? PlacementKeys.Nearest(parts[1]) : "node.labels.zone"));
    }

    public static string Format(PlacementPreference preference) => $"spread={preference.Spread?.SpreadDescriptor}";
}
