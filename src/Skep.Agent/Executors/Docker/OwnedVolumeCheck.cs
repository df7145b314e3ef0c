using System.Text.Json.Nodes;
using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Stacks;

namespace Skep.Agent.Executors.Docker;

/// <summary>The node's part of <see cref="OwnedVolumes"/>.</summary>
internal static class OwnedVolumeCheck
{
    /// <summary>Why a task must not start; null if it may. Its container exists, so the engine has created the missing volumes.</summary>
    public static async Task<string?> WhyNotAsync(SwarmTask task, EngineClient engine, CancellationToken ct)
    {
        foreach (Mount mount in task.Spec.Container.Mounts.Where(
            static m => OwnedVolumes.IsPlain(m) && OwnedVolumes.OwnerOf(m) is not null))
        {
            JsonObject volume = await engine.SendAsync(HttpMethod.Get, $"/volumes/{Uri.EscapeDataString(mount.Source)}", null, ct);
            if (new EngineVolume(volume).Owner != OwnedVolumes.OwnerOf(mount))
            {
                string stack = StackLabels.StackOf(task.ServiceAnnotations) ?? "";
                return $"on this node, {OwnedVolumes.ExistsAlready(stack, newOwner: null, mount.Source)}; then deploy the stack again";
            }
        }
        return null;
    }
}
