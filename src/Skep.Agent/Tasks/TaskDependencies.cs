using System.Text;
using Docker.Swarmkit.V1;
using Skep.Agent.Displays;
using Skep.Agent.Executors;
using Skep.Specs.Templates;

namespace Skep.Agent.Tasks;

/// <summary>The secrets and configs of a task, with their templates expanded.</summary>
internal sealed class TaskDependencies(AssignedObjects objects, SwarmTask task, Func<NodeDescription?> node) : ITaskDependencies
{
    private const string GoTemplates = "golang";

    private readonly IReadOnlyList<SecretReference> _secrets = TaskSpecReader.Secrets(task);
    private readonly IReadOnlyList<ConfigReference> _configs = TaskSpecReader.Configs(task);

    public TaskDisplay? Display { get; init; }

    public ITaskNetwork? Network { get; init; }

    public Func<string, Task> OnProblem { get; init; } = static _ => Task.CompletedTask;

    public Task ReportProblemAsync(string problem) => OnProblem(problem);

    public ReadOnlyMemory<byte> GetSecret(SecretReference reference)
    {
        Secret secret = Secret(reference.SecretId, reference.SecretName);
        return Expanded(secret.Spec.Data.Memory, secret.Spec.Templating, $"secret {reference.SecretName}");
    }

    public ReadOnlyMemory<byte> GetConfig(ConfigReference reference)
    {
        Config config = Config(reference.ConfigId, reference.ConfigName);
        return Expanded(config.Spec.Data.Memory, config.Spec.Templating, $"config {reference.ConfigName}");
    }

    private Secret Secret(string id, string name) =>
        (_secrets.Any(s => s.SecretId == id) ? objects.Secret(task.Id, id) : null)
        ?? throw Missing($"secret {name} ({id})", _secrets.Any(s => s.SecretId == id));

    private Config Config(string id, string name) =>
        (_configs.Any(c => c.ConfigId == id) ? objects.Config(id) : null)
        ?? throw Missing($"config {name} ({id})", _configs.Any(c => c.ConfigId == id));

    // After a restart, a task may continue before the node has reached a manager, and secrets are only kept in memory.
    private Exception Missing(string what, bool isTheTasksOwn) => isTheTasksOwn && !objects.AreComplete
        ? new TaskTemporaryException($"{what} has not arrived from a manager yet")
        : new TaskRejectedException($"{what} was not assigned to this node");

    private ReadOnlyMemory<byte> Expanded(ReadOnlyMemory<byte> data, Driver? templating, string what)
    {
        if (templating is null || templating.Name.Length == 0)
        {
            return data;
        }

        if (templating.Name != GoTemplates)
        {
            throw new TaskRejectedException($"{what}: template driver \"{templating.Name}\" is unknown; expected \"{GoTemplates}\"");
        }

        try
        {
            var context = new TemplateContext(task, node(), new Dictionary<string, Func<IReadOnlyList<string>, string>>
            {
                ["secret"] = One("secret", target => SecretAt(target)),
                ["config"] = One("config", target => ConfigAt(target)),
                ["env"] = One("env", name => TaskSpecReader.Environment(task)
                    .Select(e => e.Split('=', 2)).FirstOrDefault(e => e.Length == 2 && e[0] == name)?[1] ?? ""),
            });
            return Encoding.UTF8.GetBytes(Template.Expand(Encoding.UTF8.GetString(data.Span), context));
        }
        catch (TemplateException e)
        {
            throw new TaskRejectedException($"{what}: {e.Message}", e);
        }
    }

    private string SecretAt(string target)
    {
        SecretReference reference = _secrets.FirstOrDefault(s => s.File?.Name == target)
            ?? throw new TemplateException($"secret target {target} not found");
        return Encoding.UTF8.GetString(Secret(reference.SecretId, reference.SecretName).Spec.Data.Span);
    }

    private string ConfigAt(string target)
    {
        ConfigReference reference = _configs.FirstOrDefault(c => c.File?.Name == target)
            ?? throw new TemplateException($"config target {target} not found");
        return Encoding.UTF8.GetString(Config(reference.ConfigId, reference.ConfigName).Spec.Data.Span);
    }

    private static Func<IReadOnlyList<string>, string> One(string function, Func<string, string> of) => arguments =>
        arguments.Count == 1 ? of(arguments[0]) : throw new TemplateException($"{function} needs 1 argument, got {arguments.Count}");
}
