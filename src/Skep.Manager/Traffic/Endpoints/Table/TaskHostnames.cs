using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Templates;
using Skep.Specs.Validation;

namespace Skep.Manager.Endpoints.Table;

/// <summary>The host names under which tasks find each other. Pure.</summary>
internal static class TaskHostnames
{
    // Engines use this much of the container's ID as its default host name.
    private const int ShortIdLength = 12;

    /// <summary>The host name of a task's container; empty if it is not known yet, or must not resolve.</summary>
    public static string Of(SwarmTask task, NodeDescription? node)
    {
        // A one-off task has the host name of its service's task, and must not get that task's connections.
        if (task.Networks.Count == 0 || task.Spec?.Container is not { } container || SkepLabels.Of(task)[SkepLabels.Run] is not null)
        {
            return "";
        }
        if (container.Hostname.Length == 0)
        {
            return task.Status?.Container?.ContainerId is { Length: >= ShortIdLength } id ? id[..ShortIdLength] : "";
        }
        try
        {
            string name = Template.Expand(container.Hostname, new(task, node));

            // An exporter often has its node's name. Other tasks mean the machine by it.
            bool isOfMachine = name == "localhost" || name.Equals(node?.Hostname, StringComparison.OrdinalIgnoreCase);
            return AttachmentRules.IsDnsName(name) && !isOfMachine ? name : "";
        }
        catch (TemplateException)
        {
            // The task's node rejects it with the same error.
            return "";
        }
    }
}
