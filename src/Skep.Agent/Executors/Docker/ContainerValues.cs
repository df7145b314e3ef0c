using System.Text;
using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;

namespace Skep.Agent.Executors.Docker;

/// <summary>Puts a stack's generated values into the request for a container. The task itself never has them.</summary>
internal static class ContainerValues
{
    /// <exception cref="TaskRejectedException">The node has not received one of the secrets.</exception>
    public static SwarmTask Expand(SwarmTask task, ITaskDependencies dependencies)
    {
        if (SkepLabels.Of(task)[SkepLabels.SecretValues] is null)
        {
            return task;
        }
        SwarmTask expanded = task.Clone();
        ContainerSpec container = expanded.Spec.Container;
        IList<string>[] fields = [container.Env, container.Command, container.Args, container.Healthcheck?.Test ?? []];
        foreach (IList<string> texts in fields)
        {
            for (int i = 0; i < texts.Count; i++)
            {
                texts[i] = SecretValues.Expand(texts[i], ValueOf);
            }
        }
        return expanded;

        string? ValueOf(string name) => container.Secrets.FirstOrDefault(s => s.File?.Name == SecretValues.FilePrefix + name) is { } secret
            ? Encoding.UTF8.GetString(dependencies.GetSecret(secret).Span)
            : null;
    }
}
