using System.Globalization;
using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>A network, secret or config of a stack.</summary>
/// <param name="Declared">The object as the stack declares it, without an ID.</param>
/// <param name="Used">The stored object that serves for it, or the one to create.</param>
/// <param name="Versions">The stack's stored objects for this declaration, the newest last.</param>
/// <param name="Foreign">An object that has the name and does not belong to the stack, or null.</param>
public sealed record ResolvedObject(IStoreObject Declared, IStoreObject Used, IReadOnlyList<IStoreObject> Versions, IStoreObject? Foreign)
{
    public bool IsNew => Used.Meta is null;
}

/// <summary>A service of a stack.</summary>
/// <param name="Spec">The spec to store: it refers to objects by ID, and keeps the settings that the file does not describe.</param>
/// <param name="Stored">The stack's service with this name, or null.</param>
/// <param name="Foreign">A service that has the name and does not belong to the stack, or null.</param>
/// <param name="Missing">An error for each reference to an object that does not exist.</param>
public sealed record ResolvedService(
    StackService Declared, ServiceSpec Spec, Service? Stored, Service? Foreign, IReadOnlyList<SpecProblem> Missing)
{
    public string Name => Spec.Annotations?.Name ?? "";
}

/// <summary>
/// Matches a stack's spec with the cluster's objects. Authorization and planning both use it, so they see the same changes. Pure, apart
/// from the IDs of new objects.
/// </summary>
public sealed class ResolvedStack
{
    /// <summary>On a secret or config with a numbered name: the name that the stack declares it with.</summary>
    public const string DeclaredNameLabel = "skep.stack.declared-name";

    private const int MaxFileName = 64;

    private readonly StackObjects _cluster;
    private readonly Action<ServiceSpec, ServiceSpec?>? _pinImage;
    private readonly bool _hasComposeDefaults;
    private readonly HashSet<string> _directoryVolumes;
    private readonly ILookup<(Type, string), IStoreObject> _versions;
    private readonly HashSet<(Type, string)> _takenNames;
    private readonly Dictionary<(Type, string), IStoreObject> _declared = [];
    private readonly Dictionary<string, IStoreObject> _external = new(StringComparer.Ordinal);
    private readonly Dictionary<(Type, string), IStoreObject?> _currentVersions = [];
    private HashSet<(string? Stack, string Id)>? _fileUses;

    /// <param name="request">A request that has passed <see cref="StackLimits.Check"/>. It is not changed.</param>
    /// <param name="pinImage">
    /// Pins a spec to one of the cluster's images, given the stored spec. Without it, a reference that is not pinned counts as a change.
    /// </param>
    /// <param name="chooseNode">Chooses the node for services that begin to share a network namespace. Without it, they get none.</param>
    /// <param name="values">The stack's generated values, by name. A secret that refers to another one counts as new.</param>
    public ResolvedStack(
        DeployStackRequest request,
        StackObjects cluster,
        Action<ServiceSpec, ServiceSpec?>? pinImage = null,
        Func<List<ServiceSpec>, string?>? chooseNode = null, Dictionary<string, string>? values = null)
    {
        StackSpec stack = request.Stack;
        (_cluster, _pinImage, _hasComposeDefaults) = (cluster, pinImage, stack.HasComposeDefaults);
        _directoryVolumes = [.. stack.DirectoryVolumes];
        _versions = cluster.Members.OrderBy(NumberOf).ToLookup(static stored => KeyOf(stored.GetType(), DeclaredNameOf(stored)));
        IStoreObject[] declared =
        [
            .. stack.Networks.Select(static spec => new Network { Spec = spec }),
            .. stack.Secrets.Select(spec => new Secret { Spec = SecretValues.Expand(spec, values ?? []) }),
            .. stack.Configs.Select(static spec => new Config { Spec = spec }),
        ];
        _takenNames = [.. declared.Select(KeyOf)];
        Objects = [.. declared.Select(Resolve)];
        List<ServiceSpec> specs = [.. stack.Services.Select(static service => service.Spec?.Clone() ?? new())];
        VolumeGroups.AddConnected(specs);

        // The job of swarmctl stack run is in the stack only while it runs, and deployments leave it alone.
        List<Service> members = [.. cluster.Members.OfType<Service>().Where(static s => SkepLabels.Of(s)[SkepLabels.Run] is null)];
        NodeId = StackNodes.Apply(specs, request.NodeId, members, chooseNode);
        Services = [.. stack.Services.Zip(specs, (service, spec) => Resolve(service, spec, specs))];

        HashSet<string> names = new([.. Services.Select(static s => s.Name), .. stack.InactiveServices], StringComparer.OrdinalIgnoreCase);
        UndeclaredServices = members.FindAll(s => !names.Contains(StackObjects.NameOf(s)));
        PrunedFiles =
        [
            .. cluster.Members.Where(stored => request.Prune && stored is Secret or Config && !_external.ContainsKey(stored.Id)
                && !_declared.ContainsKey(KeyOf(stored.GetType(), DeclaredNameOf(stored)))),
        ];

        // It leaves out what the leader may remove at any time: unused secrets and configs, and the networks of a removed stack.
        Fingerprint = StackObjects.FingerprintOf(
        [
            .. Services.Select(static s => s.Stored).OfType<Service>(),
            .. request.Prune ? UndeclaredServices : [],
            .. Objects.Where(static o => !o.IsNew && o.Used is not Network).Select(static o => o.Used),
            .. _external.Values,
        ]);
    }

    /// <summary>The networks, secrets and configs, in the order of the spec.</summary>
    public IReadOnlyList<ResolvedObject> Objects { get; }

    /// <summary>The services, in the order of the spec.</summary>
    public IReadOnlyList<ResolvedService> Services { get; }

    /// <summary>The objects that services use and the stack does not declare.</summary>
    public IEnumerable<IStoreObject> External => _external.Values;

    /// <summary>
    /// Those of <see cref="External"/> that have the name which a stack declares for an object with other labels. Up to 0.3.0, anyone could
    /// take that name once the first version was removed.
    /// </summary>
    public IEnumerable<IStoreObject> AmbiguousExternal => External
        .Where(used => FilesOfStacks[KeyOf(used.GetType(), StackObjects.NameOf(used))]
            .Any(version => !LabelsOf(version).SequenceEqual(LabelsOf(used))));

    // The secrets and configs of all stacks, by their declared names.
    private ILookup<(Type, string), IStoreObject> FilesOfStacks => field ??= _cluster.All
        .Where(static stored => stored is Secret or Config && StackOf(stored) is not null)
        .ToLookup(static stored => KeyOf(stored.GetType(), DeclaredNameOf(stored)));

    /// <summary>The stack's stored services that the spec neither declares nor lists as inactive.</summary>
    public IReadOnlyList<Service> UndeclaredServices { get; }

    /// <summary>If the request prunes: the stack's stored secrets and configs that the spec neither declares nor uses.</summary>
    public IReadOnlyList<IStoreObject> PrunedFiles { get; }

    /// <summary>The ID of the node on which the whole stack is kept; null for none.</summary>
    public string? NodeId { get; }

    /// <summary>Identifies the stored specs that the result depends on.</summary>
    public string Fingerprint { get; }

    /// <summary>An object's name without the number of its version.</summary>
    public static string DeclaredNameOf(IStoreObject stored) =>
        (stored is Secret or Config ? StackObjects.AnnotationsOf(stored)?.Labels.GetValueOrDefault(DeclaredNameLabel) : null)
        ?? StackObjects.NameOf(stored);

    private static (Type, string) KeyOf(Type type, string name) => (type, name.ToUpperInvariant());

    private static (Type, string) KeyOf(IStoreObject stored) => KeyOf(stored.GetType(), StackObjects.NameOf(stored));

    private static long NumberOf(IStoreObject stored) => StackObjects.NameOf(stored) is var name && name != DeclaredNameOf(stored)
        && int.TryParse(name.AsSpan(name.LastIndexOf('.') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
        ? number : 1;

    private static bool HasSameContent(IStoreObject a, IStoreObject b) => LabelsOf(a).SequenceEqual(LabelsOf(b)) && (a, b) switch
    {
        (Secret x, Secret y) => CryptographicOperations.FixedTimeEquals(x.Spec.Data.Span, y.Spec.Data.Span)
            && Equals(x.Spec.Templating, y.Spec.Templating) && Equals(x.Spec.Driver, y.Spec.Driver),
        (Config x, Config y) => x.Spec.Data.Equals(y.Spec.Data) && Equals(x.Spec.Templating, y.Spec.Templating),
        _ => false,
    };

    private static IEnumerable<(string, string)> LabelsOf(IStoreObject stored) => (StackObjects.AnnotationsOf(stored)?.Labels ?? [])
        .Where(static l => l.Key != DeclaredNameLabel).OrderBy(static l => l.Key, StringComparer.Ordinal)
        .Select(static l => (l.Key, l.Value));

    private static string? StackOf(IStoreObject stored) => StackLabels.StackOf(StackObjects.AnnotationsOf(stored));

    private IEnumerable<string> FileIdsOf(Service service) =>
        SpecReferences.SecretsOf(service.Spec?.Task).Concat(SpecReferences.ConfigsOf(service.Spec?.Task)).Select(static file => file.Id)
            .Concat(SpecReferences.CertificateOf(service.Spec) is { } name && _cluster.Named(typeof(Secret), name) is { } certificate
                ? [certificate.Id] : []);

    // The version in effect of the secret or config that a stack declares with this name; null if no single stack does.
    private IStoreObject? CurrentVersion(Type type, string name)
    {
        if (_currentVersions.TryGetValue(KeyOf(type, name), out IStoreObject? known))
        {
            return known;
        }
        IStoreObject? holder = _cluster.Find(type, name);
        IStoreObject[] versions = [.. FilesOfStacks[KeyOf(type, name)]];

        // Anyone can claim a stack and a name. But permissions go by labels, so who can set all of an object's labels controls it already.
        versions = holder is null ? versions : Array.FindAll(versions, v => LabelsOf(v).SequenceEqual(LabelsOf(holder)));

        // A stack that returns to earlier data uses the earlier version again, so the highest number may not be the current one.
        return _currentVersions[KeyOf(type, name)] =
            versions.Length == 0 || !Array.TrueForAll(versions, v => LabelsOf(v).SequenceEqual(LabelsOf(versions[0]))) ? null
            : versions.OrderBy(IsUsedByItsStack).ThenBy(NumberOf).ThenBy(static v => v.Id, StringComparer.Ordinal).Last();
    }

    private bool IsUsedByItsStack(IStoreObject file)
    {
        _fileUses ??= [.. _cluster.All.OfType<Service>().SelectMany(FileIdsOf, static (s, id) => (StackOf(s), id))];
        return _fileUses.Contains((StackOf(file), file.Id));
    }

    private ResolvedObject Resolve(IStoreObject declared)
    {
        string name = StackObjects.NameOf(declared);
        IStoreObject[] versions = [.. _versions[KeyOf(declared)]];
        IStoreObject? holder = _cluster.Named(declared.GetType(), name);
        IStoreObject? used = versions.LastOrDefault(stored => stored is Network || HasSameContent(stored, declared));
        if (used is null)
        {
            used = (IStoreObject)declared.Copy();
            used.Id = Ids.New();
            Annotations? annotations = StackObjects.AnnotationsOf(used);
            annotations?.Labels.Remove(DeclaredNameLabel);
            if (annotations is not null && used is not Network && (holder is not null || versions.Length > 0))
            {
                annotations.Name = NumberedName(declared.GetType(), name, versions.Select(NumberOf).Append(1).Max() + 1);
                annotations.Labels[DeclaredNameLabel] = name;
            }
        }
        _declared.TryAdd(KeyOf(declared), used);
        return new(declared, used, versions, holder is null || _cluster.Owns(holder) ? null : holder);
    }

    private string NumberedName(Type type, string name, long number)
    {
        for (; ; number++)
        {
            string suffix = FormattableString.Invariant($".{number}");
            string numbered = name[..Math.Min(name.Length, MaxFileName - suffix.Length)] + suffix;
            if (_cluster.Named(type, numbered) is null && _takenNames.Add(KeyOf(type, numbered)))
            {
                return numbered;
            }
        }
    }

    private ResolvedService Resolve(StackService declared, ServiceSpec spec, List<ServiceSpec> stack)
    {
        List<SpecProblem> missing = [];
        foreach ((int index, NetworkAttachmentConfig attachment) in SpecReferences.NetworksOf(spec).Index())
        {
            attachment.Target = Find<Network>(attachment.Target, $"task.networks[{index}].target", missing).Id;
        }
        if (spec.Task?.Container is { } container)
        {
            ResolveFiles("task.container", container.Secrets, container.Configs, missing);
            if (container.Privileges?.CredentialSpec is { HasConfig: true } credentials)
            {
                credentials.Config = Find<Config>(credentials.Config, "task.container.privileges.credential_spec", missing).Id;
            }
        }
        else if (ProcessRuntime.Of(spec.Task) is { } process && process.Secrets.Count + process.Configs.Count > 0)
        {
            process = process.Clone();
            ResolveFiles("task.process", process.Secrets, process.Configs, missing);
            spec.Task!.Generic = ProcessRuntime.Pack(process);
        }
        foreach ((int index, ResourceReference reference) in (spec.Task?.ResourceReferences ?? []).Index())
        {
            string field = $"task.resource_references[{index}]";
            reference.ResourceId = reference.ResourceType switch
            {
                ResourceType.Secret => Find<Secret>(reference.ResourceId, field, missing).Id,
                ResourceType.Config => Find<Config>(reference.ResourceId, field, missing).Id,
                _ => reference.ResourceId,
            };
        }
        if (SpecReferences.CertificateOf(spec) is { } certificate)
        {
            string label = SkepLabels.RouteCertificate.Name;
            spec.Annotations.Labels[label] = Find<Secret>(certificate, $"annotations.labels.{label}", missing).Name;
        }
        var holder = (Service?)_cluster.Named(typeof(Service), spec.Annotations?.Name ?? "");
        if (holder is not null && _cluster.Owns(holder))
        {
            // The leader has put a directory's volume into the label, so that further replicas run with its data.
            IEnumerable<string> grouped = SkepLabels.Requested(holder.Spec).GroupedVolumes.Where(_directoryVolumes.Contains);
            VolumeGroups.Add(spec, grouped.Intersect(VolumeGroups.MountedBy(spec)));
            spec = KeptSettings.Merge(spec, holder.Spec, declared.KeepsReplicas, _pinImage, stack);
            return new(declared, spec, holder, null, missing);
        }
        if (_hasComposeDefaults)
        {
            spec.Annotations?.Labels.TryAdd(SkepLabels.Defaults.Name, SkepLabels.OfCompose);
        }
        VolumeGroups.AddShared(spec, null, stack);
        _pinImage?.Invoke(spec, null);
        return new(declared, spec, null, holder, missing);
    }

    private void ResolveFiles(string path, IList<SecretReference> secrets, IList<ConfigReference> configs, List<SpecProblem> missing)
    {
        foreach ((int index, SecretReference secret) in secrets.Index())
        {
            (secret.SecretId, secret.SecretName) = Find<Secret>(secret.SecretName, $"{path}.secrets[{index}]", missing);
        }
        foreach ((int index, ConfigReference config) in configs.Index())
        {
            (config.ConfigId, config.ConfigName) = Find<Config>(config.ConfigName, $"{path}.configs[{index}]", missing);
        }
    }

    private (string Id, string Name) Find<T>(string name, string field, List<SpecProblem> missing)
    {
        if (_declared.TryGetValue(KeyOf(typeof(T), name), out IStoreObject? declared))
        {
            return (declared.Id, StackObjects.NameOf(declared));
        }
        if ((CurrentVersion(typeof(T), name) ?? _cluster.Find(typeof(T), name)) is { } external)
        {
            _external[external.Id] = external;
            return (external.Id, StackObjects.NameOf(external));
        }
        if (missing.Count < PlanLimits.MaxProblems)
        {
            string kind = typeof(T).Name.ToLowerInvariant();
            missing.Add(new()
            {
                Field = field,
                Message = $"external {kind} {UserText.Short(name)} not found: create it with swarmctl {kind} create, or declare it in "
                    + "the stack. If it belongs to another stack, deploy or restore that one first",
                Code = (uint)Grpc.Core.StatusCode.NotFound,
            });
        }
        return (name, name);
    }
}
