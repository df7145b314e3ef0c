using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Stacks;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Specs.Stacks;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>Decides what a restore deploys, and under which names the data comes back. Pure, apart from new instances.</summary>
internal sealed class RestoredStack
{
    private readonly Drill? _drill;

    /// <exception cref="Grpc.Core.RpcException">The request is invalid.</exception>
    public RestoredStack(StackBackupManifest manifest, RestoreStackRequest request)
    {
        (Manifest, Name) = (ReplicaBackups.Expand(manifest), request.As.Length > 0 ? request.As : manifest.Stack.Name);
        if (StackLimits.WhyInvalidName(Name) is { } invalid)
        {
            throw Refusal.Invalid(invalid);
        }
        if (Name != manifest.Stack.Name)
        {
            _drill = new(Manifest, Name, request.With);
        }
        else if (request.With.Count > 0)
        {
            throw Refusal.Invalid("--with applies only to a drill: specify another name with --as");
        }
    }

    public StackBackupManifest Manifest { get; }

    public string Name { get; }

    public string TopicPrefix => _drill?.TopicPrefix ?? "";

    /// <summary>The label <c>skep.image-volumes</c> by service. A drill mounts those volumes by name.</summary>
    public Dictionary<string, string> ImageVolumes =>
        Specs.Where(spec => _drill is null && SkepLabels.Requested(spec).KeptVolumes.Count > 0)
        .ToDictionary(static spec => spec.Annotations.Name, static spec => spec.Annotations.Labels[SkepLabels.ImageVolumes.Name]);

    /// <summary>In the order of the manifest's.</summary>
    public List<BackedUpImage> Images => field ??= [.. Manifest.Images.Select(image => _drill?.ImageFor(image) ?? image)];

    private IEnumerable<ServiceSpec> Specs => Manifest.Stack.Services.Select(static service => service.Spec);

    /// <summary>Whether a caller with roles for these labels may read all that the backup has.</summary>
    public static bool MayRead(StackBackupManifest manifest, IReadOnlyCollection<string> anyLabel)
    {
        StackSpec stack = manifest.Stack;
        return new StackAccess { Name = stack.Name, Owner = manifest.Owner }.Covers(anyLabel)
            && stack.Services.Select(static s => s.Spec.Annotations).Concat(stack.Secrets.Select(static s => s.Annotations))
                .Concat(stack.Configs.Select(static c => c.Annotations)).All(new LabelScope(anyLabel).Allows);
    }

    /// <summary>In a drill, a directory becomes a volume.</summary>
    public bool IsDirectory(BackedUpVolume volume) => _drill is null && volume.Path.Length > 0;

    /// <summary>The name of its volume, or the path of its directory.</summary>
    public string NameOf(BackedUpVolume volume) => _drill?.VolumeNameOf(volume) ?? (IsDirectory(volume) ? volume.Path : volume.Name);

    /// <param name="isNode">Whether the cluster has a node with an ID, and that is not lost.</param>
    /// <param name="warnings">Gets what the user must know.</param>
    public DeployStackRequest ToDeployment(Func<string, bool> isNode, IList<string> warnings)
    {
        StackSpec stack = Manifest.Stack.Clone();
        foreach (ServiceSpec spec in stack.Services.Select(static service => service.Spec))
        {
            LimitCreatedPaths(spec, warnings);
            spec.Annotations.Labels.Remove(SkepLabels.BindNode.Name);
            StackNodes.Unconstrain(spec, nodeId => !isNode(nodeId));
        }
        RenewValues(stack);
        _drill?.Apply(stack);

        // Its notes name the original, and an upgrade would end the drill's isolation.
        stack.Package = _drill is null ? stack.Package : null;

        // The drill has renamed the services, but kept their order.
        HashSet<string> leftOut =
        [
            .. Specs.Zip(stack.Services).Where(pair => IsLeftOut(pair.First)).Select(static pair => pair.Second.Spec.Annotations.Name),
        ];
        stack = StackRollback.Without(stack, spec => leftOut.Contains(spec.Annotations.Name));
        foreach (ServiceSpec spec in stack.Services.Select(static s => s.Spec).Where(
            static s => SkepLabels.Requested(s).KeptVolumes.Count > 0))
        {
            spec.Annotations.Labels.Remove(SkepLabels.ImageVolumes.Name);
        }
        foreach (string warning in (_drill?.Warnings ?? []).Concat(Manifest.Gaps.Select(static gap => $"the backup lacks {gap}")))
        {
            warnings.Add(warning);
        }
        if (leftOut.Count > 0)
        {
            warnings.Add($"these do not run again before the next deployment: {UserText.List(leftOut.Order(StringComparer.Ordinal))}");
        }

        // With the files, an edit of the drill would bring back all that it is cut off from.
        return new() { Stack = stack, Source = _drill is null ? Manifest.Source : null, Owner = Manifest.Owner, Prune = true };
    }

    // The secrets get references, so that a rollback to this deployment never brings an earlier value back.
    private static void RenewValues(StackSpec stack)
    {
        Dictionary<string, string> known = SecretValues.Known(stack, installed: null);
        foreach (SecretSpec secret in stack.Secrets)
        {
            secret.Data = SecretValues.WithReferences(secret.Data, known);
        }
        foreach (GeneratedValue instance in stack.Values.Where(static value => value.Kind == GeneratedValue.Types.Kind.Instance))
        {
            instance.Value = Installations.Generate(instance);
        }
    }

    // A directory that the backup should have had must not be created empty.
    private void LimitCreatedPaths(ServiceSpec spec, IList<string> warnings)
    {
        List<string> lacking =
        [
            .. HostBinds.PathsOf(spec.Task).Except(Manifest.Stack.Backup?.Exclude ?? [])
                .Where(path => !Manifest.Volumes.Any(volume => volume.Path.Length > 0 && HostBinds.IsWithin(path, volume.Path))),
        ];
        if (lacking.Count == 0 || SkepLabels.Requested(spec).HasPerNodeVolumes || _drill is not null)
        {
            return;
        }
        List<string> created = [.. SkepLabels.Requested(spec).CreatedPaths.Except(lacking)];
        spec.Annotations.Labels.Remove(SkepLabels.BindCreate.Name);
        if (created.Count > 0)
        {
            spec.Annotations.Labels[SkepLabels.BindCreate.Name] = CsvLine.Join(created);
        }
        warnings.Add($"{spec.Annotations.Name} starts only on a node that has {UserText.List(lacking)}: copy or create that there");
    }

    private bool IsLeftOut(ServiceSpec spec) => SkepLabels.Requested(spec).IsScheduled
        ? _drill?.LeavesOut(spec) == true
        : spec.IsJob() || Manifest.Completed.Contains(spec.Annotations.Name);
}
