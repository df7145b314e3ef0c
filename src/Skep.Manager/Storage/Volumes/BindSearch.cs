using Docker.Swarmkit.V1;
using Skep.V1;

namespace Skep.Manager.Volumes;

/// <summary>What one node has at a task's paths.</summary>
internal sealed record BindHolder(Node Node, List<BindSource> Sources)
{
    public bool HasData => Sources.Exists(static source => source.HasData);
}

/// <summary>The other nodes that could run a task, by what is known of its directories there.</summary>
/// <param name="Silent">They are down, or have not responded in time.</param>
/// <param name="Unchecked">They lack the feature, or are beyond the number that is asked.</param>
internal sealed record BindSearch(List<BindHolder> Found, List<Node> Silent, List<Node> Unchecked)
{
    public static BindSearch None { get; } = new([], [], []);
}
