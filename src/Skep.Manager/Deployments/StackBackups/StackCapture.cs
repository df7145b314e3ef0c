using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Images;
using Skep.Manager.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>
/// Describes a stack as it is now, which its files may not: a deployment can fail halfway, and users change services by hand. Pure.
/// </summary>
internal sealed class StackCapture
{
    private readonly IStoreView _view;
    private readonly StackObjects _objects;
    private readonly StoredDeployment? _deployment;
    private readonly KeptDeployment? _kept;
    private readonly StackAccess _access;
    private readonly Dictionary<string, string> _fileNames = new(StringComparer.Ordinal);

    public StackCapture(IStoreView view, string stack)
    {
        (_view, _objects, _deployment) = (view, new(stack, StoredDeployments.Objects(view)), StoredDeployments.Find(view, stack));
        _access = SharedKinds.AccessOf(view, stack);
        Services = [.. StackData.ServicesByStack(view)[stack].OrderBy(StackObjects.NameOf, StringComparer.Ordinal)];
        Spec = new() { Name = stack, Backup = _deployment?.Backup, Topics = { _deployment?.Topics ?? [] } };
        Spec.Services.Add(Services.Select(Declare));
        _kept = _deployment is null ? null : KeptDeployments.Find(view, stack, _deployment.Number);
        AddInstallation();
        Spec.InactiveServices.Add((_kept?.Stack.InactiveServices ?? []).Except(Services.Select(StackObjects.NameOf)));
        Spec.Networks.Add(
            _objects.Members.OfType<Network>().Where(network => StoredDeployments.LeavingNetworks.Find(view, network.Id) is null)
            .Select(static network => network.Spec.Clone()));
    }

    public List<Service> Services { get; }

    /// <summary>Its services refer to objects by name.</summary>
    public StackSpec Spec { get; }

    /// <summary>A manifest without snapshots.</summary>
    public StackBackupManifest ToManifest(DateTimeOffset now)
    {
        var data = StackData.Of(_view, Spec.Name, Services);
        string? nodeId =
            Services.Select(static s => s.Spec.Annotations.Labels.GetValueOrDefault(StackLabels.Node)).OfType<string>().FirstOrDefault();
        ILookup<string, string> replicas = ReplicaBackups.Choose(_view, Services);
        IEnumerable<string> volumes = data.Volumes.Except(replicas.SelectMany(static names => names));
        return new()
        {
            Format = StackRepository.Format,
            CreatedAt = now.ToTimestamp(),
            Stack = Spec,
            Source = _kept?.Source,
            SourceReaders = { ReadersOfSource() },
            Owner = _access.Owner,
            NodeName = nodeId is null ? "" : VolumeChecks.NameOf(_view, nodeId),
            Volumes = { volumes.Select(volume => Describe(volume, replicas[volume])), data.Directories.Select(Describe) },
            Images = { ImageArchive.UsedBy(_view, Services.Select(static service => service.Spec)) },
            Gaps = { data.Gaps },
        };
    }

    // Other stacks may use an exported secret that no service of this one does.
    private void AddInstallation()
    {
        HashSet<string> retired = [.. _deployment?.RetiredFiles ?? []];
        IEnumerable<Secret> exported = _objects.Members.OfType<Secret>().Where(static s => StackLabels.IsExported(s.Spec.Annotations));
        foreach (Secret secret in exported.Where(secret => !retired.Contains(secret.Id)))
        {
            NameOf(typeof(Secret), secret.Id);
        }
        if (SharedKinds.InstallationOf(_view, Spec.Name) is { } installed && installed.Owner == _access.Owner)
        {
            Spec.Package = installed.Package;
            Spec.Values.Add(installed.Values);
        }
    }

    private BackedUpVolume Describe(string volume, IEnumerable<string> replicas) => new()
    {
        Name = volume,
        NodeName = NodeNames.Of(VolumeChecks.NodeOf(_view, volume)),
        IsEntrusted = IsEntrusted(volume),
        Replicas = { replicas.Select(DescribeReplica) },
    };

    // Its node may be lost. Any name that the others do not have keeps it apart from them.
    private BackedUpVolume DescribeReplica(string volume) => new()
    {
        Name = volume,
        NodeName = StoredVolumes.Find(_view, volume)?.CopyFor("")?.NodeName ?? volume,
        IsEntrusted = IsEntrusted(volume),
    };

    private bool IsEntrusted(string volume) => _access.Entrusts(volume)
        || Services.Exists(service => ImageVolumes.Of(service.Spec).Any(kept => kept.Name == volume));

    private BackedUpVolume Describe(PinnedDirectory directory)
    {
        string node = NodeNames.Of(VolumeChecks.Usable(_view, directory.NodeId));
        IEnumerable<ProjectDirectory> ofNode = DirectoryLookup.BoundBy(_view, Spec.Name).Where(bound => bound.NodeId == directory.NodeId);
        return new()
        {
            Name = StackRepository.PartFor(node, directory.Path),
            NodeName = node,
            Path = directory.Path,
            IsEntrusted = _access.Grants.Contains(StackGrants.OfPath(directory.Path)),
            Services = { directory.Writers.Select(StackObjects.NameOf) },
            Projects = { ofNode.Where(bound => HostBinds.IsWithin(bound.Path, directory.Path)) },
        };
    }

    // As for an export: the files may describe more than is deployed.
    private IEnumerable<Annotations> ReadersOfSource()
    {
        StackSpec declared = _kept?.Stack ?? new();
        IEnumerable<Annotations> objects = declared.Services.Select(static s => s.Spec.Annotations)
            .Concat(declared.Secrets.Select(static s => s.Annotations)).Concat(declared.Configs.Select(static c => c.Annotations));
        if (Spec.InactiveServices.Count == 0)
        {
            return objects;
        }
        IEnumerable<Annotations> authors =
            _kept!.AnyLabel.DefaultIfEmpty(StackOwners.LabelOf(Spec.Name)).Select(static label => label.Split('=', 2))
            .Select(label => new Annotations { Labels = { [label[0]] = label[1], [StackLabels.Namespace] = Spec.Name } });
        return objects.Concat(authors);
    }

    private StackService Declare(Service service)
    {
        ServiceSpec spec = StackNodes.Without(service.Spec);
        spec.Task?.Container?.PullOptions = null;
        spec.Annotations.Labels.Remove(SkepLabels.Stopped.Name);
        SpecReferences.ReplaceWithNames(spec, NameOf);
        return new() { Spec = spec, DependsOn = { DependenciesOf(spec.Annotations.Name) } };
    }

    private IEnumerable<StackDependency> DependenciesOf(string service) =>
        from step in _deployment?.Steps ?? []
        where step.Service == service && step.Takeover is null
        from dependency in step.DependsOn
        let other = _deployment!.Steps[(int)dependency.Step]
        where other.Takeover is null && Services.Exists(s => StackObjects.NameOf(s) == other.Service)
        select new StackDependency { Service = other.Service, Condition = dependency.Condition, Optional = dependency.Optional };

    // It also declares the stack's secrets and configs, at their first use.
    private string NameOf(System.Type type, string reference)
    {
        if (_objects.Find(type, reference) is not { } used)
        {
            return reference;
        }
        string declared = ResolvedStack.DeclaredNameOf(used);
        if (used is Network || !_objects.Owns(used))
        {
            return declared;
        }
        if (!_fileNames.TryGetValue(used.Id, out string? name))
        {
            // After a failed deployment, services can use different versions.
            IEnumerable<Annotations> others = used is Secret
                ? Spec.Secrets.Select(static s => s.Annotations)
                : Spec.Configs.Select(static c => c.Annotations);
            _fileNames[used.Id] = name = others.Any(other => other.Name == declared) ? $"{declared}-{used.Id[..8]}" : declared;
            AddFile(used, name);
        }
        return name;
    }

    private void AddFile(IStoreObject stored, string name)
    {
        var copy = (IStoreObject)stored.Copy();
        Annotations annotations = StackObjects.AnnotationsOf(copy)!;
        annotations.Name = name;
        annotations.Labels.Remove(ResolvedStack.DeclaredNameLabel);
        if (copy is Secret secret)
        {
            Spec.Secrets.Add(secret.Spec);
        }
        else
        {
            Spec.Configs.Add(((Config)copy).Spec);
        }
    }
}
