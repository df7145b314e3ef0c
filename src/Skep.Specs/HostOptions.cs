using System.Net;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Skep.Specs.Labels;
using Skep.Specs.Notations;

namespace Skep.Specs;

/// <summary>
/// Writes the options of a container that concern its node. Most are labels, because SwarmKit's spec has no fields for them;
/// <see cref="SkepLabels"/> reads those. Each method throws <see cref="NotationException"/> for an invalid value.
/// </summary>
public static class HostOptions
{
    private const string ShmPath = "/dev/shm";

    /// <summary>Makes the containers privileged, or not.</summary>
    public static void SetPrivileged(ServiceSpec spec, bool privileged) => Write(spec, SkepLabels.Privileged, privileged ? ["true"] : []);

    /// <summary>Adds a device, or replaces the one with the same path in the container.</summary>
    /// <param name="notation"><c>HOST[:CONTAINER[:PERMISSIONS]]</c>.</param>
    public static void AddDevice(ServiceSpec spec, string notation)
    {
        var added = DeviceMapping.Parse(notation);
        SetDevices(spec, SkepLabels.Requested(spec).DeviceMappings.Where(device => device.Target != added.Target).Append(added));
    }

    /// <summary>
    /// Adds a security option, or replaces the one with the same key. It is stored in SwarmKit's privileges if they have a field for it.
    /// Every option but <c>no-new-privileges</c> is also listed in a label, which keeps the tasks on nodes that allow it.
    /// </summary>
    /// <param name="notation">Docker's notation. A seccomp profile is passed as its JSON: <c>seccomp={…}</c>.</param>
    public static void AddSecurityOption(ServiceSpec spec, string notation)
    {
        string option = SecurityOptionSyntax.Parse(notation);
        SetSecurityOption(spec, SecurityOptionSyntax.KeyOf(option), option);
    }

    /// <summary>
    /// Removes the security options that an update has dropped from the label but left in the privileges, as a client does that does not
    /// know those fields. They would stay in effect on nodes that do not allow them.
    /// </summary>
    public static void RemoveUnlistedSecurityOptions(ServiceSpec spec, ServiceSpec stored)
    {
        IEnumerable<string> dropped = SkepLabels.Requested(stored).SecurityOptions.Select(SecurityOptionSyntax.KeyOf)
            .Except(SkepLabels.Requested(spec).SecurityOptions.Select(SecurityOptionSyntax.KeyOf));
        IEnumerable<string> unchanged = PrivilegeFields.Read(spec.Task?.Container?.Privileges)
            .Intersect(PrivilegeFields.Read(stored.Task?.Container?.Privileges)).Select(SecurityOptionSyntax.KeyOf);
        foreach (string key in dropped.Intersect(unchanged).ToList())
        {
            SetSecurityOption(spec, key, null);
        }
    }

    /// <summary>Adds an entry to a label that has no flag of its own, such as <see cref="SkepLabels.DeviceRules"/>.</summary>
    public static void Add(ServiceSpec spec, ServiceLabel label, string entry)
    {
        if (label.Validate?.Invoke(CsvLine.Join([entry])) is { } error)
        {
            throw new NotationException(Api.UserText.Short(entry), error[(error.LastIndexOf(": ", StringComparison.Ordinal) + 2)..]);
        }
        Write(spec, label, [.. ListLabel.Parse(SkepLabels.Requested(spec)[label], static present => present).Append(entry).Distinct()]);
    }

    /// <summary>Sets the size of <c>/dev/shm</c>, as a tmpfs mount; 0 restores the engine's default.</summary>
    public static void SetShmSize(ServiceSpec spec, long bytes) => SetShmSize(ContainerOf(spec).Mounts, bytes);

    /// <summary>Publishes a port on one address of the task's node. The port's name and mode do not apply.</summary>
    public static void AddBoundPort(ServiceSpec spec, IPAddress address, PortConfig port) =>
        SetBoundPorts(spec, SkepLabels.Requested(spec).BoundPorts.Append(BoundPort.Parse($"{BoundPort.Of(address, port)}")));

    /// <summary>The security options of a container in Docker's notation, from its privileges and its service's label.</summary>
    public static IReadOnlyList<string> SecurityOptionsOf(ContainerSpec? container, SkepLabels labels)
    {
        List<string> inFields = [.. PrivilegeFields.Read(container?.Privileges)];
        return
        [
            .. labels.SecurityOptions.Select(option => inFields.Find(f => SecurityOptionSyntax.WithoutProfile(f) == option) ?? option)
                .Concat(inFields).DistinctBy(SecurityOptionSyntax.KeyOf).Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// Whether a container has privileges that Docker Engines before version 25 ignore: seccomp, AppArmor or <c>no-new-privileges</c>.
    /// </summary>
    public static bool NeedsDocker25(TaskSpec? task) =>
        PrivilegeFields.Read(task?.Container?.Privileges).Any(static option => !option.StartsWith("label=", StringComparison.Ordinal));

    /// <summary>Whether a mount sets nothing but the size of <c>/dev/shm</c>.</summary>
    internal static bool IsShmSize(Mount mount) => mount.TmpfsOptions is { SizeBytes: > 0 and var bytes } && mount.Equals(Shm(bytes));

    internal static void SetShmSize(RepeatedField<Mount> mounts, long bytes)
    {
        Mount? present = mounts.FirstOrDefault(static mount => mount.Target == ShmPath);
        if (bytes < 0 || (bytes > 0 && present is { Type: not Mount.Types.Type.Tmpfs }))
        {
            throw new NotationException(
                $"{bytes}", bytes < 0 ? "a size cannot be negative" : $"{ShmPath} is already a mount: remove the mount or the size");
        }
        if (bytes == 0)
        {
            _ = present is not null && IsShmSize(present) && mounts.Remove(present);
        }
        else if (present is null)
        {
            mounts.Add(Shm(bytes));
        }
        else
        {
            (present.TmpfsOptions ??= new()).SizeBytes = bytes;
        }
    }

    internal static void SetDevices(ServiceSpec spec, IEnumerable<DeviceMapping> devices) =>
        Write(spec, SkepLabels.Devices, [.. devices.Select(static device => $"{device}")]);

    internal static void SetBoundPorts(ServiceSpec spec, IEnumerable<BoundPort> ports) =>
        Write(spec, SkepLabels.Ports, [.. ports.Distinct().Select(static port => $"{port}")]);

    /// <summary>Replaces the security option with a key; null removes it.</summary>
    internal static void SetSecurityOption(ServiceSpec spec, string key, string? option)
    {
        ContainerSpec container = ContainerOf(spec);
        container.Privileges = PrivilegeFields.With(container.Privileges, key, option);
        IEnumerable<string> listed = SkepLabels.Requested(spec).SecurityOptions.Where(o => SecurityOptionSyntax.KeyOf(o) != key);
        if (option is not null && key != SecurityOptionSyntax.NoNewPrivileges)
        {
            listed = listed.Append(SecurityOptionSyntax.WithoutProfile(option));
        }
        Write(spec, SkepLabels.SecurityOpt, [.. listed.Order(StringComparer.Ordinal)]);
    }

    private static Mount Shm(long bytes) =>
        new() { Type = Mount.Types.Type.Tmpfs, Target = ShmPath, TmpfsOptions = new() { SizeBytes = bytes } };

    private static ContainerSpec ContainerOf(ServiceSpec spec) =>
        (spec.Task ??= new()).RuntimeCase is TaskSpec.RuntimeOneofCase.None or TaskSpec.RuntimeOneofCase.Container
            ? spec.Task.Container ??= new()
            : throw new NotationException(spec.Annotations?.Name ?? "", "the option applies only to containers");

    private static void Write(ServiceSpec spec, ServiceLabel label, List<string> entries)
    {
        if (entries.Count > ListLabel.MaxEntries)
        {
            throw new NotationException(entries[^1], $"a service has at most {ListLabel.MaxEntries} entries in the label {label.Name}");
        }
        if (entries.Count == 0)
        {
            spec.Annotations?.Labels.Remove(label.Name);
        }
        else
        {
            (spec.Annotations ??= new()).Labels[label.Name] = CsvLine.Join(entries);
        }
    }
}
