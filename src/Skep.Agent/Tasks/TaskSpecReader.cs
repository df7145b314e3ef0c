using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Specs.Templates;
using Skep.V1;

namespace Skep.Agent.Tasks;

/// <summary>The common part of tasks with the container and process runtimes.</summary>
internal static class TaskSpecReader
{
    /// <summary>The type name of <see cref="ProcessSpec"/> in the payload of a generic runtime.</summary>
    public const string ProcessTypeUrl = Specs.ProcessRuntime.TypeUrl;

    public static IReadOnlyList<SecretReference> Secrets(SwarmTask task) =>
        task.Spec?.Container?.Secrets ?? Process(task)?.Secrets ?? (IReadOnlyList<SecretReference>)[];

    public static IReadOnlyList<ConfigReference> Configs(SwarmTask task) =>
        task.Spec?.Container?.Configs ?? Process(task)?.Configs ?? (IReadOnlyList<ConfigReference>)[];

    public static IReadOnlyList<string> Environment(SwarmTask task) =>
        task.Spec?.Container?.Env ?? Process(task)?.Env ?? (IReadOnlyList<string>)[];

    /// <summary>The payload of a process task; null for other tasks, or if it is invalid.</summary>
    public static ProcessSpec? Process(SwarmTask task)
    {
        Any? payload = task.Spec?.Generic?.Payload;
        try
        {
            return payload?.TypeUrl == ProcessTypeUrl ? ProcessSpec.Parser.ParseFrom(payload.Value) : null;
        }
        catch (Google.Protobuf.InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Returns a copy of the task with the templates in its spec expanded.</summary>
    /// <exception cref="TemplateException">A template is invalid; the message names the field.</exception>
    public static SwarmTask WithTemplatesExpanded(SwarmTask task, NodeDescription? node)
    {
        var context = new TemplateContext(task, node);
        SwarmTask expanded = task.Clone();
        if (expanded.Spec?.Container is { } container)
        {
            SpecTemplates.Expand(container, context);
        }
        else if (Process(task) is { } process)
        {
            SpecTemplates.Expand(process, context);
            expanded.Spec!.Generic.Payload = new Any { TypeUrl = ProcessTypeUrl, Value = process.ToByteString() };
        }

        return expanded;
    }
}
