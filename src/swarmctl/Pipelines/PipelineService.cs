using Docker.Swarmkit.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Pipelines.Definition;
using Skep.Specs;
using Skep.Specs.Flags;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Streams;

namespace Swarmctl.Pipelines;

/// <summary>The service that runs a pipeline, and the config that holds its definition.</summary>
internal static class PipelineService
{
    // The one release whose tasks have neither transactions nor all of the syntax. A constraint cannot compare versions.
    private const string OldVersion = "0.2.0";

    private static readonly string NotOnOldNodes = $"engine.labels.{SkepMark.EngineLabel}!={OldVersion}";
    private static readonly string NotOn030 = $"engine.labels.{SkepMark.EngineLabel}!=0.3.0";
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static bool IsExactlyOnce(ServiceSpec spec) => ProcessOf(spec).Args.Contains(RunCommand.ExactlyOnce.Name);

    /// <summary>The user that the tasks log in as; null if they are anonymous.</summary>
    public static string? UserOf(ServiceSpec spec) => ProcessOf(spec).Args.SkipWhile(static a => a != "--user").ElementAtOrDefault(1);

    public static async Task<Config> CreateConfigAsync(
        Session s, PipelineDefinition definition, string name, byte[] file, CancellationToken ct)
    {
        var spec = new ConfigSpec
        {
            Annotations = new() { Name = name, Labels = { [Pipeline.Label] = definition.Name } },
            Data = ByteString.CopyFrom(file),
        };
        return (await s.Control.CreateConfigAsync(new() { Spec = spec }, cancellationToken: ct)).Config;
    }

    /// <summary>The parts of a new service that an update keeps, such as its connection to the brokers.</summary>
    public static async Task<ServiceSpec> NewAsync(Session s, StreamsRun streams, PipelineDefinition definition, CancellationToken ct)
    {
        var process = new ProcessSpec
        {
            Command = { "swarmctl", "pipeline", "run", $"/run/secrets/{definition.Name}" },
            Env = { $"{RunCommand.SlotVariable}={{{{.Task.Slot}}}}" },
        };
        var placement = new Placement();
        await PipelineConnection.ConfigureTasksAsync(s, streams, definition.Name, definition.Group, process, placement, ct);
        RestartPolicy restart = SpecBuilder.NewRestartPolicy();
        restart.Delay = Duration.FromTimeSpan(TimeSpan.FromSeconds(1));
        return new ServiceSpec
        {
            Annotations = new() { Name = definition.Group, Labels = { [Pipeline.Label] = definition.Name } },
            Task = new() { Generic = ProcessRuntime.Pack(process), Restart = restart, Placement = placement },
        };
    }

    /// <summary>Sets the parts of a service that follow from the definition.</summary>
    public static void Apply(ServiceSpec spec, PipelineDefinition definition, Config config, bool isExactlyOnce)
    {
        ProcessSpec process = ProcessOf(spec);
        if (process.Configs.FirstOrDefault(c => c.File?.Name == definition.Name) is not { } file)
        {
            file = new ConfigReference { File = new() { Name = definition.Name, Mode = 0x124 } }; // 0444
            process.Configs.Add(file);
        }
        (file.ConfigId, file.ConfigName) = (config.Id, config.Spec.Annotations.Name);
        if (isExactlyOnce && !IsExactlyOnce(spec))
        {
            process.Args.Add(RunCommand.ExactlyOnce.Name);
        }
        TaskRules.Write(definition, process.Args);

        TaskSpec task = spec.Task;
        task.Generic = ProcessRuntime.Pack(process);
        task.ResourceReferences.Clear();
        task.ResourceReferences.AddRange(
        [
            .. process.Configs.Select(static c => new ResourceReference { ResourceId = c.ConfigId, ResourceType = ResourceType.Config }),
            .. process.Secrets.Select(static x => new ResourceReference { ResourceId = x.SecretId, ResourceType = ResourceType.Secret }),
        ]);
        (task.Placement ??= new()).Constraints.Remove(NotOnOldNodes);
        task.Placement.Constraints.Remove(NotOn030);
        bool needs040 = definition.HasStrictWindows || definition.Passing is not null || definition.IncludesLate;
        if (definition.IsNewSyntax || isExactlyOnce || needs040)
        {
            task.Placement.Constraints.Add(needs040 ? [NotOnOldNodes, NotOn030] : [NotOnOldNodes]);
        }
        ((task.Resources ??= new()).Limits ??= new()).MemoryBytes = definition.MemoryBytes;
        spec.Replicated = new() { Replicas = (ulong)definition.Tasks };
    }

    /// <summary>Waits for the tasks of a service that was stopped or removed.</summary>
    /// <returns>False if one may still be running.</returns>
    public static async Task<bool> WaitForExitAsync(Session s, string service, CancellationToken ct)
    {
        for (long begin = s.Time.GetTimestamp(); s.Time.GetElapsedTime(begin) < ExitTimeout; await Task.Delay(Pause, s.Time, ct))
        {
            if (!(await s.Control.ListTasksAsync(new(), cancellationToken: ct)).Tasks.Any(
                t => t.ServiceAnnotations?.Name == service && t.Status.State <= TaskState.Running))
            {
                return true;
            }
        }
        return false;
    }

    public static ProcessSpec ProcessOf(ServiceSpec spec) =>
        ProcessSpec.Parser.ParseFrom(spec.Task.Generic?.Payload?.Value ?? ByteString.Empty);
}
