using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Swarmctl.Output;
using Swarmctl.Tasks;

namespace Swarmctl.Services;

/// <summary>A service as <c>service inspect</c> shows it.</summary>
internal static class ServiceSummary
{
    /// <param name="networks">The ID and name of each of its networks.</param>
    public static TabText Of(Service service, string count, IEnumerable<(string Id, string Name)> networks, DateTimeOffset now)
    {
        TaskSpec task = service.Spec?.Task ?? new();
        TabText text = TabText.ForObject().LineIf("ID", service.Id).LineIf("Name", service.Spec?.Annotations?.Name);

        // Managers set this label on every new service of processes; the summary lists the user's labels.
        Annotations? annotations = service.Spec?.Annotations?.Clone();
        annotations?.Labels.Remove(SkepLabels.Workdir.Name);

        // Host options and routes have their own lines.
        var labels = SkepLabels.Of(service);
        SkepLabels.FlagLabels.Where(label => labels[label] is not null).ToList().ForEach(l => annotations?.Labels.Remove(l.Name));
        NamedObjectText.LabelLines(text, annotations);
        text.LineIf("Replicas", count)
            .LineIf("Schedule", OneLine.Of(labels[SkepLabels.Schedule] ?? ""))
            .LineIf("Time Zone", labels[SkepLabels.TimeZone])
            .LineIf("Autoscale", OneLine.Of(labels[SkepLabels.Autoscale] ?? ""))
            .LineIf("Canaries", OneLine.Of(labels[SkepLabels.Canary] ?? ""))
            .LineIf("Routes", OneLine.Of(string.Join(", ", labels.Routes)))
            .LineIf("Route Certificate", labels[SkepLabels.RouteCertificate]);
        if (service.UpdateStatus is { } update)
        {
            AddUpdate(text, update, now);
        }
        text.Line("Template\t").Line(" Container\t");
        RuntimeText.Add(text, task);
        AddHostOptions(text, task.Container, labels);
        text.LineIf("  Constraints", task.Placement is { } p ? string.Join(", ", p.Constraints) : null);
        if (task.Resources is { } resources)
        {
            text.Line("  Resources\t");
            AddResources(text, "    Reservations:\t", resources.Reservations);
            AddResources(text, "    Limits:\t", resources.Limits);
        }
        if (task.Networks.Count > 0)
        {
            text.Line("  Networks: " + string.Join(' ', task.Networks.Select(n => n.Target)));
        }
        foreach ((string id, string name) in networks)
        {
            AttachmentLines.Add(text, $"Network {name}:", service, id);
        }
        AddPorts(text, service.Endpoint, labels.BoundPorts);
        if (task.Container is { } container)
        {
            AddMounts(text, container);
            ReferenceLines.Add(text, container, withIds: true);
        }
        return task.LogDriver is { } driver ? DriverLines.Add(text, "  LogDriver", driver, "    ") : text;
    }

    private static void AddUpdate(TabText text, UpdateStatus update, DateTimeOffset now)
    {
        text.Line("Update Status\t").Line(" State\t: " + WireNames.Of(update.State));
        if (update.StartedAt is not null)
        {
            text.Line(" Started\t: " + HumanTime.Ago(update.StartedAt, now));
        }
        if (update is { State: UpdateStatus.Types.UpdateState.Completed, CompletedAt: not null })
        {
            text.Line(" Completed\t: " + HumanTime.Ago(update.CompletedAt, now));
        }
        text.Line(" Message\t: " + update.Message);
    }

    private static void AddResources(TabText text, string title, Resources? resources)
    {
        if (resources is null)
        {
            return;
        }
        text.Line(title);
        text.LineIf("      CPU", resources.NanoCpus == 0 ? null : (resources.NanoCpus / 1e9).ToString("G", CultureInfo.InvariantCulture))
            .LineIf("      Memory", resources.MemoryBytes == 0 ? null : ByteSizes.Format(resources.MemoryBytes));
        if (resources.Generic.Count > 0)
        {
            text.Line("      Generic Resources\t");
            GenericResourceLines.Add(text, resources.Generic, "        ");
        }
    }

    private static void AddHostOptions(TabText text, ContainerSpec? container, SkepLabels labels)
    {
        IEnumerable<string> options = HostOptions.SecurityOptionsOf(container, labels).Select(SecurityOptionSyntax.WithoutProfile);
        Mount? shm = container?.Mounts.FirstOrDefault(static m => m is { Target: "/dev/shm", TmpfsOptions.SizeBytes: > 0 });
        text.LineIf("  Privileged", labels.IsPrivileged ? "true" : null)
            .LineIf("  Devices", string.Join(", ", labels.DeviceMappings))
            .LineIf("  Security Options", OneLine.Of(string.Join(", ", options)))
            .LineIf("  Shm Size", shm is null ? null : ByteSizes.Format(shm.TmpfsOptions.SizeBytes));
    }

    private static void AddPorts(TabText text, Endpoint? endpoint, IReadOnlyList<BoundPort> bound)
    {
        IList<PortConfig> ports = endpoint?.Ports ?? [];
        if (ports.Count + bound.Count == 0)
        {
            return;
        }
        text.Line("").Line("Ports:");
        foreach (PortConfig port in ports)
        {
            text.Line($"    - Name\t= {port.Name}")
                .Line($"      Protocol\t= {WireNames.Of(port.Protocol)}")
                .Line($"      Port\t= {port.TargetPort}")
                .Line($"      SwarmPort\t= {port.PublishedPort}")
                .Line($"      Mode\t= {WireNames.Of(port.PublishMode)}");
        }
        foreach (BoundPort port in bound)
        {
            text.Line($"    - Address\t= {port.Address}")
                .Line($"      Protocol\t= {WireNames.Of(port.Protocol)}")
                .Line($"      Port\t= {port.TargetPort}")
                .Line($"      SwarmPort\t= {port.PublishedPort}")
                .Line($"      Mode\t= {WireNames.Of(PortConfig.Types.PublishMode.Host)}");
        }
    }

    private static void AddMounts(TabText text, ContainerSpec container)
    {
        if (container.Mounts.Count > 0)
        {
            text.Line("  Mounts:");
        }
        foreach (Mount mount in container.Mounts)
        {
            text.Line($"    - target = {mount.Target}")
                .Line($"      source = {mount.Source}")
                .Line($"      readonly = {(mount.Readonly ? "true" : "false")}")
                .Line($"      type = {WireNames.Of(mount.Type).ToLowerInvariant()}");
        }
    }
}
