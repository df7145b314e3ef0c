using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Compose.Model;
using Skep.Specs;
using Skep.Specs.Stacks;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Stacks;
using Swarmctl.Volumes;

namespace Swarmctl.Catalog;

/// <summary><c>catalog install</c> and <c>catalog upgrade</c>. The manager translates the package, and the rest is a deployment.</summary>
internal static class InstallCommand
{
    private const int MaxValueBytes = 64 * 1024;

    private static readonly Argument<string[]> PackageAndName = CommandFactory.Words("PACKAGE [NAME]");
    private static readonly Argument<string[]> NameAndPackage = CommandFactory.Words("NAME [PACKAGE]");
    private static readonly Option<string[]> Set = CommonFlags.List(
        "--set", "Set an input, as catalog show lists them; an empty value means the default", "key=value");

    private static readonly Option<string[]> SetFile = CommonFlags.List(
        "--set-file", "Set an input to the text of a file, which keeps a password out of the process list", "key=path");

    private static readonly Option<string> Override = CommonFlags.Text(
        "--override", "A compose file on top of the package's. It is kept for upgrades; /dev/null removes it", "path");

    private static readonly Option<bool> NoBackup = new("--no-backup") { Description = "Do not back up the stack before a new version" };

    private static readonly Option[] Flags =
    [
        Set, SetFile, Override, DeployCommand.DryRun, .. StackImages.Flags, DeployCommand.Detach, DeployCommand.Quiet,
        DeployCommand.Timeout,
    ];

    public static Command Install() => CommandFactory.Make(
        "install", "Install a package as a stack, and build its images if the cluster lacks them", InstallAsync,
        [PackageAndName, .. Flags, DeployCommand.Owner]);

    public static Command Upgrade() => CommandFactory.Make(
        "upgrade", "Deploy the catalog's present version of an installed package, or change its inputs", UpgradeAsync,
        [NameAndPackage, .. Flags, NoBackup]);

    /// <summary>Whether an upgrade runs other code on existing volumes. With a tag such as latest, the version stays the same.</summary>
    public static bool MayMigrateData(PreparedPackage prepared, StackPlan plan)
    {
        bool changesImage = plan.Objects.SelectMany(static planned => planned.Plan.Changes)
            .Any(static change => change.Field == "task.container.image");
        return plan.Volumes.Count > 0 && (changesImage || prepared.InstalledVersion != prepared.Stack.Package.Version);
    }

    private static Task InstallAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Words(PackageAndName, 1, 2, "PACKAGE [NAME]");
        return RunAsync(s, new() { Package = words[0], Stack = words is [_, var name] ? ComposeFlags.NameOf(s, name) : "" }, ct);
    }

    private static Task UpgradeAsync(Session s, CancellationToken ct)
    {
        string[] words = s.Words(NameAndPackage, 1, 2, "NAME [PACKAGE]");
        return RunAsync(
            s, new() { Stack = ComposeFlags.NameOf(s, words[0]), Package = words.ElementAtOrDefault(1) ?? "", IsUpgrade = true }, ct);
    }

    private static async Task RunAsync(Session s, PreparePackageRequest wanted, CancellationToken ct)
    {
        AddInputs(s, wanted);
        PreparedPackage prepared = await CatalogCalls.CallAsync(s, c => c.PrepareAsync(wanted, cancellationToken: ct));
        foreach (ComposeProblem problem in prepared.Problems.OrderBy(static problem => problem.IsError))
        {
            ComposeFlags.Print(s, problem.IsError, new Location(problem.File, (int)problem.Line).ToString(), problem.Message);
        }
        if (prepared.Stack is not { } stack)
        {
            return;
        }
        await StackImages.ApplyAsync(s, stack, builds: null, ct);
        var request = new DeployStackRequest
        {
            Stack = stack,
            Source = prepared.Source,
            Prune = wanted.IsUpgrade,
            Owner = wanted.IsUpgrade ? "" : s.Flags.GetValue(DeployCommand.Owner) ?? "",
            Timeout = s.Has(DeployCommand.Timeout) ? CommonFlags.Duration(s, DeployCommand.Timeout) : null,
        };

        // A refusal should come before a build of several minutes.
        List<PackageImage> missing = [.. prepared.Images.Where(static image => !image.IsPresent)];
        StackPlan plan = await DeployCommand.RequestPlanAsync(s, WithoutImages(request, missing), ct);
        if (s.Flags.GetValue(DeployCommand.DryRun))
        {
            missing.ForEach(image => s.Around.Warn(OneLine.Of($"the image {image.Image} would be built first")));
            DeployCommand.Show(s, stack.Name, plan);
            return;
        }
        if (!s.HasFailed && missing.Count > 0)
        {
            CatalogPackage package = await CatalogCalls.ShowAsync(s, prepared.Entry.Name, withFiles: true, ct);
            await new PackageBuilds(s, package, DeployCommand.IsSilent(s)).RunAsync(missing, refreshes: false, ct);
            plan = await DeployCommand.RequestPlanAsync(s, request, ct);
        }
        if (!s.HasFailed && wanted.IsUpgrade && MayMigrateData(prepared, plan))
        {
            await BackUpAsync(s, stack.Name, ct);
        }
        await DeployCommand.CarryOutAsync(s, request, plan, ct);
    }

    private static void AddInputs(Session s, PreparePackageRequest request)
    {
        foreach ((string name, string value) in PairsOf(s, Set))
        {
            request.Inputs[name] = value;
        }
        foreach ((string name, string path) in PairsOf(s, SetFile))
        {
            request.Inputs[name] = Read(s, path, MaxValueBytes).TrimEnd('\r', '\n');
        }
        if (s.Flags.GetValue(Override) is { } file)
        {
            request.Override = Read(s, file, PackageVersions.MaxOverrideBytes);
        }
    }

    // The text may be a password, so the error does not show it.
    private static IEnumerable<(string Name, string Value)> PairsOf(Session s, Option<string[]> flag) => (s.Flags.GetValue(flag) ?? [])
        .Select(given => given.Split('=', 2) is [[_, ..] name, var value]
            ? (name, value)
            : throw new UserException($"invalid {flag.Name}: expected {flag.HelpName!.ToUpperInvariant()}"));

    private static string Read(Session s, string path, int maxBytes)
    {
        try
        {
            return s.Around.ReadText(Path.GetFullPath(path, s.Around.WorkingDirectory()), maxBytes);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserException($"cannot read {UserText.Quote(UserText.Short(path))}: {e.Message}");
        }
    }

    // Those are planned like a registry's.
    private static DeployStackRequest WithoutImages(DeployStackRequest request, List<PackageImage> missing)
    {
        DeployStackRequest copy = request.Clone();
        foreach (ContainerSpec container in copy.Stack.Services.Select(static service => service.Spec.Task.Container))
        {
            if (ClusterImage.Of(container.Image) is { } image && missing.Exists(built => built.Image == image.ToString()))
            {
                container.Image = $"{image.Name}:{image.Tag}";
            }
        }
        return copy;
    }

    private static async Task BackUpAsync(Session s, string stack, CancellationToken ct)
    {
        if (s.Flags.GetValue(NoBackup))
        {
            return;
        }
        if ((await BackupStackCommands.StatusAsync(s, stack, ct)).Schedule is null)
        {
            s.Around.Warn($"stack {stack} has no scheduled backups, so none is made first, and a rollback does not undo a migration");
            return;
        }
        VolumeOperation backup =
            await BackupStackCommands.CallAsync(s, (c, options) => c.BackupAsync(new() { Stack = stack }, options), ct);
        await OperationCalls.FollowAsync(s, backup, ct, BackupStackCommands.ReaderOf(s, stack));
        if (s.HasFailed)
        {
            throw new UserException($"stack {stack} was not upgraded; to do that without a backup, add {NoBackup.Name}");
        }
    }
}
