using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Registries;
using Swarmctl.Volumes;
using F = Swarmctl.Services.ServiceFlags;

namespace Swarmctl.Services;

/// <summary>Applies the flags to a service's spec; settings without a flag keep their values.</summary>
internal static class SpecMerge
{
    public static async Task MergeAsync(Session s, ServiceSpec spec, CancellationToken ct)
    {
        ServiceSpec before = spec.Clone();
        TaskSpec task = spec.Task ??= new();
        spec.Annotations ??= new();
        task.ForceUpdate += s.Flags.GetValue(F.Force) ? 1u : 0;
        spec.Annotations.Name = s.Text(F.Name, spec.Annotations.Name);
        MergeLabels(s, spec.Annotations);
        ModeMerge.Merge(s, spec);
        await ProgramMerge.MergeAsync(s, task, ct);
        if (s.Flags.GetValue(F.WithRegistryAuth))
        {
            await AddLoginAsync(s, task.Container, ct);
        }
        else if (ImageReference.TryParse(before.Task?.Container?.Image, out ImageReference? from)
            && ImageReference.TryParse(task.Container?.Image, out ImageReference? to) && from.Domain != to.Domain)
        {
            // One registry's login must not be sent to another.
            task.Container!.PullOptions = null;
        }
        task.Resources = ResourceFlags.Merge(s, task.Resources);
        spec.Endpoint = PortMerge.Merge(s, spec.Endpoint);
        await NetworkFlags.MergeAsync(s, task.Networks, ct);
        MergeRestart(s, spec);
        spec.Update = F.Update.Merge(s, spec.Update);
        spec.Rollback = F.Rollback.Merge(s, spec.Rollback);
        task.Placement = PlacementMerge.Merge(s, task.Placement);
        GuiFlag.Merge(s, spec);
        task.LogDriver = CommonFlags.LogDriver(s, F.LogDriver, F.LogOpt, task.LogDriver);
        await WarnAsync(s, before, spec, ct);
    }

    /// <summary>A policy that always restarts. The default value on the wire would mean never.</summary>
    public static RestartPolicy NewRestartPolicy() => new() { Condition = RestartPolicy.Types.RestartCondition.Any };

    // Managers keep this label through every update, so a new list of labels does not drop it.
    private static void MergeLabels(Session s, Annotations annotations)
    {
        annotations.Labels.Remove(WorkdirLabel.Name, out string? workdir);
        F.Label.Merge(s, annotations.Labels);
        if (workdir is not null)
        {
            annotations.Labels.TryAdd(WorkdirLabel.Name, workdir);
        }
    }

    private static void MergeRestart(Session s, ServiceSpec spec)
    {
        if (s.Has(F.RestartCondition))
        {
            // Docker's word for "failure" is on-failure.
            string condition = s.Flags.GetValue(F.RestartCondition) == "on-failure"
                ? "failure"
                : Choice.Of(s, F.RestartCondition, "any", "failure", "none");
            RestartOf(spec.Task).Condition = condition switch
            {
                "none" => RestartPolicy.Types.RestartCondition.None,
                "failure" => RestartPolicy.Types.RestartCondition.OnFailure,
                _ => RestartPolicy.Types.RestartCondition.Any,
            };
        }
        else if (s.Has(F.Mode) && ModeMerge.IsJob(spec))
        {
            RestartOf(spec.Task).Condition = RestartPolicy.Types.RestartCondition.OnFailure;
        }
        if (s.Has(F.RestartDelay))
        {
            RestartOf(spec.Task).Delay = s.Time(F.RestartDelay, null);
        }
        if (s.Has(F.RestartMaxAttempts))
        {
            RestartOf(spec.Task).MaxAttempts = s.Flags.GetValue(F.RestartMaxAttempts);
        }
        if (s.Has(F.RestartWindow))
        {
            RestartOf(spec.Task).Window = s.Time(F.RestartWindow, null);
        }
    }

    private static RestartPolicy RestartOf(TaskSpec task) => task.Restart ??= NewRestartPolicy();

    private static async Task AddLoginAsync(Session s, ContainerSpec container, CancellationToken ct)
    {
        if (!ImageReference.TryParse(container.Image, out ImageReference? image))
        {
            return; // the manager's error says what is wrong
        }
        var logins = DockerLogins.Read(s.Around);
        if (await logins.FindAsync(image.Domain, ct) is { } login)
        {
            container.PullOptions = new() { RegistryAuth = login.ToEngineHeader() };
        }
        else
        {
            s.Around.Warn(
                $"{logins.Path} has no login for {image.Domain}, so the nodes cannot log in there: run docker login {image.Domain} first");
        }
    }

    // For an update, only warnings that the change causes are printed.
    private static async Task WarnAsync(Session s, ServiceSpec before, ServiceSpec after, CancellationToken ct)
    {
        // An update that replaces tasks meets the problem at once, and RoomWarning reports it.
        bool isNewOrKeepsTasks = before.ModeCase == ServiceSpec.ModeOneofCase.None || Equals(before.Task, after.Task);
        IReadOnlyList<Node> nodes = ServiceAdvice.DependsOnNodes(after) && !after.Equals(before) && isNewOrKeepsTasks
            ? (await s.Control.ListNodesAsync(new(), cancellationToken: ct)).Nodes
            : [];
        foreach (string advice in ServiceAdvice.Of(after, nodes).Except(ServiceAdvice.Of(before, nodes))
            .Concat(VolumeAdvice.Of(before, after)))
        {
            s.Around.Warn(advice);
        }
    }
}
