using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>
/// Generates the values that a deployment lacks, and checks that its package can open the stack's data. The values are stored in the
/// transaction that commits the deployment, so no task ever runs with one that was not kept.
/// </summary>
internal sealed class InstallationPlan
{
    private const int MaxRecordBytes = 384 * 1024;

    private readonly StackSpec _stack;
    private readonly StoredInstallation? _before;
    private readonly StoredInstallation? _after;

    /// <param name="source">The files of the deployment; null if they are unknown.</param>
    /// <param name="isRestore">Whether the stack's data is replaced too.</param>
    public InstallationPlan(IStoreView view, StackSpec stack, StackSource? source, string owner, bool isRestore)
    {
        (_stack, _before) = (stack, Installations.Find(view, stack.Name));
        if (stack is { Values.Count: 0, Package: null })
        {
            _after = _before is null ? null : WithVolumes(_before.Clone());
            return;
        }
        if ((FinalizedRelease.WhyNot(view, Feature.Catalog, "x-skep.name or a generated input") ?? SecretValues.WhyInvalid(stack.Values))
            is { } why)
        {
            Errors.Add("values", why, StatusCode.FailedPrecondition);
            return;
        }

        Values = SecretValues.Known(stack, _before);
        foreach (GeneratedValue declared in stack.Values.Where(value => !Values.ContainsKey(value.Name)))
        {
            Values[declared.Name] = Installations.Generate(declared);
        }
        _after = WithVolumes(Record(source, owner));
        Errors.AddIf(
            _after.CalculateSize() > MaxRecordBytes, "values",
            $"the inputs, generated values and override file exceed {ByteSizes.Format(MaxRecordBytes)}; put large ones into configs");
        if (_before is not null && !isRestore)
        {
            CheckChange(view, _before);
        }
    }

    /// <summary>By name.</summary>
    public Dictionary<string, string> Values { get; } = [];

    public SpecErrors Errors { get; } = new();

    public List<string> Warnings { get; } = [];

    public int SizeBytes => _after?.CalculateSize() ?? 0;

    private IEnumerable<Mount> Mounts => StackClaim.MountsIn(_stack);

    private List<string> Volumes => [.. Mounts.Where(NamedVolumes.IsLocal).Select(static mount => mount.Source).Distinct()];

    public void Write(WriteTransaction tx)
    {
        if (_after is not null)
        {
            SharedKinds.Installations.Put(tx, SharedKinds.KeyOfStack(_stack.Name), _after);
        }
    }

    // As in postgres:16-alpine or mysql:8.0.
    private static string? MajorVersionOf(ServiceSpec? spec) =>
        ImageReference.TryParse(spec?.Task?.Container?.Image, out ImageReference? image) && image.Tag is { } tag
            ? string.Concat(tag.TrimStart('v').TakeWhile(char.IsAsciiDigit))
            : null;

    // A value that the files no longer declare stays, because the data may still need it.
    private StoredInstallation Record(StackSource? source, string owner)
    {
        StoredInstallation record = _before?.Clone() ?? new() { Stack = _stack.Name };
        record.Owner = owner;
        record.Values.Clear();
        record.Values.Add(_stack.Values.Select(value => new GeneratedValue(value) { Value = Values[value.Name] })
            .UnionBy(_before?.Values ?? [], static value => value.Name));
        if (_stack.Package is not { } package)
        {
            return record;
        }
        record.Package = new(package) { Entry = package.Entry.Length > 0 ? package.Entry : _before?.Package?.Entry ?? "" };
        record.PresentVolumes.Clear();
        record.PresentVolumes.Add(Volumes);
        if (source is not null)
        {
            bool hasOverride = source.ComposeFiles.Contains(PackageVersions.OverrideFile);
            record.Override =
                source.Files.FirstOrDefault(f => hasOverride && f.Path == PackageVersions.OverrideFile)?.Data.ToStringUtf8() ?? "";
        }
        return record;
    }

    private StoredInstallation WithVolumes(StoredInstallation record)
    {
        List<string> added = [.. Volumes.Except(record.Volumes)];
        bool fits = record.Volumes.Count + added.Count <= OwnedVolumes.MaxPerStack;
        record.Volumes.Add(fits ? added : []);
        record.HasUntrackedData |= !fits || Mounts.Any(IsUntracked);
        return record;

        static bool IsUntracked(Mount mount) => HostBinds.MayHaveData(mount)
            || (mount is { Type: Mount.Types.Type.Volume, Source.Length: > 0 } && !NamedVolumes.IsLocal(mount))
            || mount.Source.Replace("{{.Task.Slot}}", "", StringComparison.Ordinal).Contains("{{", StringComparison.Ordinal);
    }

    private void CheckChange(IStoreView view, StoredInstallation before)
    {
        foreach (GeneratedValue kept in before.Values.Where(kept => Values.GetValueOrDefault(kept.Name, kept.Value) != kept.Value))
        {
            Warnings.Add($"the given {kept.Name} replaces the one that was kept; an application that has stored that may not follow");
        }
        if (before.Package is not { } installed || _stack.Package is not { } wanted)
        {
            return;
        }
        if (PackageVersions.WhyNot(installed, wanted, _stack.Name) is { } incompatible)
        {
            Errors.Add("package", incompatible, StatusCode.FailedPrecondition);
        }
        else if (installed.Version != wanted.Version || (wanted.Digest.Length > 0 && wanted.Digest != installed.Digest))
        {
            CheckUpgrade(view, before);
        }
    }

    private void CheckUpgrade(IStoreView view, StoredInstallation before)
    {
        List<string> dropped = [.. before.PresentVolumes.Except(Volumes)], added = [.. Volumes.Except(before.Volumes)];
        Errors.AddIf(
            dropped.Count > 0 && added.Count > 0, "package",
            $"this version would start with the empty volume {UserText.List(added)}, and no longer mounts {UserText.List(dropped)}; if "
                + "that is a new name, give it the old one in an override file, with the key name under volumes",
            StatusCode.FailedPrecondition);

        foreach (ServiceSpec spec in _stack.Services.Select(static s => s.Spec).Where(static spec => NamedVolumes.WrittenBy(spec).Any()))
        {
            ServiceSpec? stored = view.ByName<Service>(spec.Annotations?.Name ?? "")?.Spec;
            if (StackLabels.StackOf(stored?.Annotations) == _stack.Name
                && (MajorVersionOf(stored), MajorVersionOf(spec)) is ({ Length: > 0 } from, { Length: > 0 } to) && from != to)
            {
                Warnings.Add(
                    $"service {spec.Annotations!.Name} changes from version {from} to {to} of its image, and keeps its volume; a database "
                    + "may be unable to open those files, or convert them permanently");
            }
        }
    }
}
