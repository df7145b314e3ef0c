using System.Diagnostics.CodeAnalysis;
using Docker.Swarmkit.V1;
using Skep.Pipelines.Definition;
using Skep.Specs.Labels;
using Swarmctl.Connection;

namespace Swarmctl.Pipelines;

/// <summary>
/// A pipeline of the cluster: its service, and the config with its definition. One of them is missing where <c>create</c> or <c>rm</c> was
/// interrupted.
/// </summary>
/// <param name="Configs">All its configs: an interrupted <c>update</c> leaves a second one.</param>
internal sealed record Pipeline(string Name, Service? Service, Config[] Configs)
{
    /// <summary>The label of a pipeline's service and config; its value is the pipeline's name.</summary>
    public static readonly string Label = SkepLabels.Pipeline.Name;

    /// <summary>The config that its service uses.</summary>
    public Config? Config { get; } =
        Array.Find(Configs, c => Service?.Spec.Task?.ResourceReferences.Any(r => r.ResourceId == c.Id) == true) ?? Configs.FirstOrDefault();

    /// <summary>All pipelines, by name.</summary>
    public static async Task<List<Pipeline>> AllAsync(Session s, CancellationToken ct)
    {
        ILookup<string, Config> configs = (await s.Control.ListConfigsAsync(new(), cancellationToken: ct)).Configs
            .Where(static c => c.Spec.Annotations.Labels.ContainsKey(Label)).ToLookup(static c => c.Spec.Annotations.Labels[Label]);
        ILookup<string, Service> services = (await s.Control.ListServicesAsync(new(), cancellationToken: ct)).Services
            .Where(static x => x.Spec.Annotations.Labels.ContainsKey(Label)).ToLookup(static x => x.Spec.Annotations.Labels[Label]);
        return [.. configs.Select(static c => c.Key).Union(services.Select(static x => x.Key)).Order(StringComparer.Ordinal)
            .Select(n => new Pipeline(n, services[n].FirstOrDefault(), [.. configs[n]]))];
    }

    /// <summary>The pipeline of a name.</summary>
    /// <exception cref="UserException">There is none.</exception>
    public static async Task<Pipeline> FindAsync(Session s, string name, CancellationToken ct) =>
        (await AllAsync(s, ct)).Find(p => p.Name == name)
            ?? throw new UserException($"there is no pipeline '{name}': see swarmctl pipeline ls");

    /// <summary>Parses its definition.</summary>
    /// <exception cref="UserException">A part of it is missing, or its definition cannot be read.</exception>
    [MemberNotNull(nameof(Service), nameof(Config))]
    public PipelineDefinition Read()
    {
        if (Service is null || Config is null)
        {
            throw new UserException(
                $"pipeline {Name} has no {(Service is null ? "service" : "config")}, since its create or rm was interrupted: "
                + $"remove the rest with swarmctl pipeline rm {Name}");
        }
        try
        {
            return TaskRules.Read(DefinitionReader.Read(Config.Spec.Data.Memory, Name), PipelineService.ProcessOf(Service.Spec).Args);
        }
        catch (DefinitionException e)
        {
            throw new UserException(
                $"the config {Config.Spec.Annotations.Name} has no definition that this swarmctl can read: {e.Message}");
        }
    }
}
