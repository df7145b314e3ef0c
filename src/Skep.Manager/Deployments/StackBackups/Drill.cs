using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>
/// Turns a stack into a copy under another name. It has the original's secrets and data, so it must reach neither the original's
/// storage nor anyone outside, unless that is asked for. Pure.
/// </summary>
internal sealed class Drill
{
    private const string Routes = "routes", Ports = "ports", Schedules = "schedules", Networks = "networks", Outbound = "outbound";
    private const string Uses = "uses", Host = "host", Topics = "topics";

    private static readonly string[] Options = [Routes, Ports, Schedules, Networks, Outbound, Uses, Host, Topics];

    private readonly StackBackupManifest _manifest;
    private readonly string _name;
    private readonly HashSet<string> _with;
    private readonly HashSet<(Type, string)> _declared;

    /// <exception cref="Grpc.Core.RpcException">An option is unknown.</exception>
    public Drill(StackBackupManifest manifest, string name, IEnumerable<string> with)
    {
        (_manifest, _name, _with) = (manifest, name, [.. with]);
        if (_with.Except(Options).FirstOrDefault() is { } unknown)
        {
            throw Refusal.Invalid($"invalid --with {UserText.Quote(UserText.Short(unknown))}: expected {string.Join(", ", Options)}");
        }
        StackSpec stack = manifest.Stack;
        _declared =
        [
            .. stack.Networks.Select(static spec => (typeof(Network), spec.Annotations.Name)),
            .. stack.Secrets.Select(static spec => (typeof(Secret), spec.Annotations.Name)),
            .. stack.Configs.Select(static spec => (typeof(Config), spec.Annotations.Name)),
        ];
    }

    /// <summary>What the names of the restored topics begin with.</summary>
    public string TopicPrefix => $"{_name}-";

    public List<string> Warnings { get; } = [];

    private string IsolatedNetwork => $"{_name}_isolated";

    public string VolumeNameOf(BackedUpVolume volume) =>
        volume.Path.Length > 0 ? $"{_name}_directory-{HashOf(volume.Name)}" : VolumeNameOf(volume.Name);

    /// <summary>Only the original may use an image with its label. The drill's copy has no tag, and so is deleted after it.</summary>
    public BackedUpImage ImageFor(BackedUpImage original) => !original.Labels.ContainsKey(StackLabels.Namespace) ? original : new()
    {
        Name = $"drill-{HashOf(_name)}/{original.Name}",
        Labels = { original.Labels.ToDictionary(static l => l.Key, l => l.Key == StackLabels.Namespace ? _name : l.Value) },
        Image = original.Image,
    };

    /// <summary>Changes a copy of the manifest's stack in place.</summary>
    public void Apply(StackSpec stack)
    {
        (stack.Name, stack.Backup) = (_name, null);
        stack.Topics.Clear();
        stack.Topics.Add(_with.Contains(Topics) ? _manifest.Stack.Topics.Select(topic => TopicPrefix + topic) : []);
        foreach (StackService service in stack.Services)
        {
            CutOff(service.Spec);
            Rename(service);
        }
        foreach (Annotations annotations in stack.Networks.Select(static n => n.Annotations)
            .Concat(stack.Secrets.Select(static s => s.Annotations)).Concat(stack.Configs.Select(static c => c.Annotations)))
        {
            (annotations.Name, annotations.Labels[StackLabels.Namespace]) = (NameOf(annotations.Name), _name);
        }
        if (stack.Services.SelectMany(static s => SpecReferences.NetworksOf(s.Spec)).Any(n => n.Target == IsolatedNetwork))
        {
            stack.Networks.Add(
                new NetworkSpec { Annotations = new() { Name = IsolatedNetwork, Labels = { [StackLabels.Namespace] = _name } } });
        }
        foreach (NetworkSpec network in stack.Networks)
        {
            network.Internal |= !_with.Contains(Outbound);
        }
    }

    /// <summary>Whether a service of the original is not deployed.</summary>
    public bool LeavesOut(ServiceSpec spec) => SkepLabels.Requested(spec).IsScheduled && !_with.Contains(Schedules);

    private static void RemoveLabels(ServiceSpec spec, params IEnumerable<string> keys) =>
        keys.ToList().ForEach(key => spec.Annotations.Labels.Remove(key));

    private static bool IsOfRoutes(string label) =>
        label.StartsWith(SkepLabels.Route.Name, StringComparison.Ordinal)
            || label.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase);

    private static List<string> GroupOf(ServiceSpec spec) =>
        spec.Annotations.Labels.TryGetValue(SkepLabels.VolumeGroup.Name, out string? group) ? CsvLine.Split(group) : [];

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 4));

    private string NameOf(string original) => $"{_name}_{KeyOf(original)}";

    private string VolumeNameOf(string original)
    {
        const int ShortIdChars = 12;
        if (NamedVolumes.IsAnonymous(original))
        {
            return $"{_name}_image-{original[..ShortIdChars]}";
        }
        return KeyOf(original) == original ? $"{_name}_external-{original}" : NameOf(original);
    }

    private string KeyOf(string original) =>
        original.StartsWith($"{_manifest.Stack.Name}_", StringComparison.Ordinal)
            ? original[(_manifest.Stack.Name.Length + 1)..]
            : original;

    private string ServiceNameOf(string original) => StackServiceNames.Of(_name, KeyOf(original));

    private void CutOff(ServiceSpec spec)
    {
        if (spec.Task?.Container is null)
        {
            throw Refusal.Precondition(
                $"service {spec.Annotations.Name} runs no container, so a drill cannot isolate it; use another cluster");
        }

        // Its policy may depend on the original's topics or routes.
        RemoveLabels(spec, SkepLabels.Autoscale.Name, SkepLabels.BindCreate.Name);
        if (!_with.Contains(Routes))
        {
            RemoveLabels(spec, spec.Annotations.Labels.Keys.Where(IsOfRoutes));
        }
        if (!_with.Contains(Ports))
        {
            spec.Endpoint?.Ports.Clear();
            RemoveLabels(spec, SkepLabels.Ports.Name, SkepLabels.Ingress.Name);
        }
        if (!_with.Contains(Uses) && spec.Annotations.Labels.GetValueOrDefault(SkepLabels.Uses.Name) is { } used)
        {
            Warnings.Add($"{spec.Annotations.Name} does not get {UserText.Short(used)} without --with {Uses}, and may not start");
            RemoveLabels(spec, SkepLabels.Uses.Name);
        }
        if (!_with.Contains(Host))
        {
            ServiceLabel[] ofHost =
                [SkepLabels.EngineApi, SkepLabels.Privileged, SkepLabels.HostNamespaces, SkepLabels.Devices, SkepLabels.DeviceRules];
            RemoveLabels(spec, ofHost.Select(static label => label.Name));
        }
        if (!_with.Contains(Outbound))
        {
            spec.Task.LogDriver = spec.Task.LogDriver?.Name is "json-file" or "local" or "none" ? spec.Task.LogDriver : null;
        }
        CutOffNetworks(spec);
        CutOffMounts(spec);
    }

    // A service without a network would be on the engine's bridge, which leads outside.
    private void CutOffNetworks(ServiceSpec spec)
    {
        List<NetworkAttachmentConfig> kept = [.. SpecReferences.NetworksOf(spec).Where(attachment => attachment.Target switch
        {
            EngineNetworks.None => true,
            EngineNetworks.Host => _with.Contains(Host),
            EngineNetworks.Bridge => _with.Contains(Outbound),
            var name => _declared.Contains((typeof(Network), name)) || _with.Contains(Networks),
        })];
        if (kept.Count == 0 && SkepLabels.Requested(spec)[SkepLabels.NetworkOf] is null)
        {
            kept.Add(new() { Target = IsolatedNetwork, Aliases = { KeyOf(spec.Annotations.Name) } });
        }

        // An application may know its peers by their full names.
        foreach (NetworkAttachmentConfig own in kept.Where(
            n => _declared.Contains((typeof(Network), n.Target)) || n.Target == IsolatedNetwork))
        {
            own.Aliases.Add(own.Aliases.Contains(spec.Annotations.Name) ? [] : [spec.Annotations.Name]);
        }
        spec.Task.Networks.Clear();
        spec.Task.Networks.Add(kept);
    }

    private void CutOffMounts(ServiceSpec spec)
    {
        List<Mount> mounts =
            [.. spec.Task.Container.Mounts, .. ImageVolumes.Of(spec).DistinctBy(static kept => kept.Path).Select(ImageVolumes.MountOf)];
        RemoveLabels(spec, SkepLabels.ImageVolumes.Name);
        if (GroupOf(spec) is [_, ..] group)
        {
            spec.Annotations.Labels[SkepLabels.VolumeGroup.Name] = CsvLine.Join(group.Select(VolumeNameOf));
        }
        spec.Task.Container.Mounts.Clear();
        foreach (Mount mount in mounts)
        {
            // Any directory may have a socket, which is writable even if its mount is not.
            bool reachesHost = mount is { Type: Mount.Types.Type.Bind, Source: not ("/etc/localtime" or "/etc/timezone") };
            if (DirectoryOf(mount, spec) is { } directory)
            {
                spec.Task.Container.Mounts.Add(VolumeFor(directory, mount, spec));
            }
            else if (HostBinds.MayHaveData(mount) && _manifest.OtherPaths.Contains(mount.Source))
            {
                // A volume cannot stand for a file.
                Warnings.Add($"{spec.Annotations.Name} does not get {UserText.Short(mount.Source)}, which is not in the backup");
            }
            else if (HostBinds.MayHaveData(mount) || mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 })
            {
                spec.Task.Container.Mounts.Add(NewVolumeFor(mount, spec));
            }
            else if (!reachesHost || _with.Contains(Host))
            {
                spec.Task.Container.Mounts.Add(mount);
            }
            else
            {
                Warnings.Add($"{spec.Annotations.Name} does not get {UserText.Short(mount.Source)} without --with {Host}");
            }
        }
    }

    // Another service may have other data at the same path, on its own node.
    private BackedUpVolume? DirectoryOf(Mount mount, ServiceSpec spec) => mount.Type != Mount.Types.Type.Bind ? null : _manifest.Volumes
        .Where(volume => volume.Path.Length > 0 && HostBinds.IsWithin(mount.Source.TrimEnd('/'), volume.Path))
        .OrderByDescending(volume => volume.Services.Contains(spec.Annotations.Name))
        .FirstOrDefault(volume => mount.Readonly || volume.Services.Contains(spec.Annotations.Name));

    private Mount VolumeFor(BackedUpVolume directory, Mount mount, ServiceSpec spec)
    {
        // The group keeps all replicas with the data.
        string volume = VolumeNameOf(directory), inner = mount.Source[directory.Path.Length..].Trim('/');
        spec.Annotations.Labels[SkepLabels.VolumeGroup.Name] = CsvLine.Join(GroupOf(spec).Union([volume]));
        return new()
        {
            Type = Mount.Types.Type.Volume,
            Source = volume,
            Target = mount.Target,
            Readonly = mount.Readonly,
            VolumeOptions = new() { Labels = { [StackLabels.Namespace] = _name }, Nocopy = true, Subpath = inner },
        };
    }

    private Mount NewVolumeFor(Mount mount, ServiceSpec spec)
    {
        bool isBind = mount.Type == Mount.Types.Type.Bind;
        if (isBind || !NamedVolumes.IsLocal(mount))
        {
            Warnings.Add(
                $"{spec.Annotations.Name} gets an empty volume in place of {UserText.Short(mount.Source)}, which is not in the backup");
        }
        return new()
        {
            Type = Mount.Types.Type.Volume,
            Source = isBind ? $"{_name}_path-{HashOf(mount.Source)}" : VolumeNameOf(mount.Source),
            Target = mount.Target,
            Readonly = mount.Readonly,
            VolumeOptions = new()
            {
                Labels = { [StackLabels.Namespace] = _name },
                Nocopy = mount.VolumeOptions?.Nocopy == true,
                Subpath = mount.VolumeOptions?.Subpath ?? "",
            },
        };
    }

    private void Rename(StackService service)
    {
        ServiceSpec spec = service.Spec;
        IDictionary<string, string> labels = spec.Annotations.Labels;
        (spec.Annotations.Name, labels[StackLabels.Namespace]) = (ServiceNameOf(spec.Annotations.Name), _name);
        if (spec.Task.Container.Labels.ContainsKey(StackLabels.Namespace))
        {
            spec.Task.Container.Labels[StackLabels.Namespace] = _name;
        }
        if (labels.TryGetValue(SkepLabels.NetworkOf.Name, out string? owner))
        {
            labels[SkepLabels.NetworkOf.Name] = ServiceNameOf(owner);
        }
        if (ClusterImage.Of(spec.Task.Container.Image) is { } used
            && _manifest.Images.FirstOrDefault(image => image.Name == used.Name) is { } original)
        {
            spec.Task.Container.Image = (used with { Name = ImageFor(original).Name }).ToString();
        }
        SpecReferences.ReplaceWithNames(spec, (type, name) => _declared.Contains((type, name)) ? NameOf(name) : name);
        foreach (StackDependency dependency in service.DependsOn)
        {
            dependency.Service = ServiceNameOf(dependency.Service);
        }
    }
}
