using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using F = Skep.Specs.Flags.ServiceFlags;

namespace Skep.Specs.Flags;

/// <summary>Applies the flags of <c>service create</c> and <c>service update</c> to a spec, for swarmctl and for the console.</summary>
public static class SpecBuilder
{
    /// <summary>The spec that <c>service create</c> starts from. SwarmKit's command line always sends a restart policy, too.</summary>
    public static ServiceSpec NewSpec() => new() { Task = new() { Restart = NewRestartPolicy() } };

    /// <summary>Applies the flags. Settings without a flag keep their values.</summary>
    /// <exception cref="FlagException">A value is invalid, or flags conflict.</exception>
    public static void Apply(GivenFlags flags, ServiceSpec spec)
    {
        TaskSpec task = spec.Task ??= new();
        spec.Annotations ??= new();
        task.ForceUpdate += flags.Switch(F.Force, false) ? 1u : 0;
        spec.Annotations.Name = flags.Text(F.Name, spec.Annotations.Name);
        MergeLabels(flags, spec.Annotations);
        LabelFlags.Merge(flags, spec);
        bool isNew = spec.ModeCase == ServiceSpec.ModeOneofCase.None;
        ModeMerge.Merge(flags, spec);
        ProgramMerge.Merge(flags, task);
        task.Resources = ResourceFlags.Merge(flags, task.Resources);
        HostOptionFlags.Merge(flags, spec);
        PortMerge.Merge(flags, spec);
        RouteFlags.Merge(flags, spec);
        NetworkFlags.Merge(flags, task.Networks);
        MergeRestart(flags, spec, isNew);
        spec.Update = F.Update.Merge(flags, spec.Update);
        spec.Rollback = F.Rollback.Merge(flags, spec.Rollback);
        task.Placement = PlacementMerge.Merge(flags, task.Placement);
        GuiFlag.Merge(flags, spec);
        task.LogDriver = LogDriverFlags.Merge(flags, F.LogDriver, F.LogOpt, task.LogDriver);
    }

    /// <summary>Translates Docker's positional <c>IMAGE [COMMAND] [ARG…]</c> into flags. A process has no image.</summary>
    /// <exception cref="FlagException">A flag already specifies the same.</exception>
    public static void AddPositional(GivenFlags flags, IReadOnlyList<string> words)
    {
        if (IsProcess(flags))
        {
            Add(F.Command, words, "command", F.Entrypoint);
        }
        else
        {
            Add(F.Image, [.. words.Take(1)], "image");
            Add(F.Args, [.. words.Skip(1)], "command");
        }

        // The error does not quote the words: they may be the rest of an unquoted password.
        void Add(Flag flag, IReadOnlyList<string> values, string what, params Flag[] others)
        {
            if (values.Count == 0)
            {
                return;
            }
            if (others.Prepend(flag).FirstOrDefault(flags.Has) is { } given)
            {
                throw new FlagException(
                    given,
                    $"the {what} is specified twice, by {given.Name} and by a positional argument; remove one of them, or quote a flag "
                    + "value that contains spaces");
            }
            flags.Add(flag.Name, flag.Kind == FlagKind.List ? CsvLine.Join(values) : values[0]);
        }
    }

    /// <summary>Whether the flags select the process runtime.</summary>
    public static bool IsProcess(GivenFlags flags) => flags.Text(F.Runtime, "").Equals("process", StringComparison.OrdinalIgnoreCase);

    /// <summary>The names that the caller must look up for <see cref="GivenFlags.Secrets"/>.</summary>
    public static IEnumerable<string> SecretNames(GivenFlags flags) =>
        ReferenceFlags.Read(flags, F.Secret, F.AddSecret).Select(r => r.Name);

    /// <summary>The names that the caller must look up for <see cref="GivenFlags.Configs"/>.</summary>
    public static IEnumerable<string> ConfigNames(GivenFlags flags) =>
        ReferenceFlags.Read(flags, F.Config, F.AddConfig).Select(r => r.Name);

    /// <summary>The name or ID of the config with the credential spec, also for <see cref="GivenFlags.Configs"/>; null if none.</summary>
    public static string? CredentialConfig(GivenFlags flags) =>
        flags.Value(F.CredentialSpec, CredentialSpecSyntax.Parse, null)?.Config is { Length: > 0 } config ? config : null;

    /// <summary>The names or IDs that the caller must look up for <see cref="GivenFlags.Networks"/>.</summary>
    public static IEnumerable<string> NetworkNames(GivenFlags flags) =>
        flags.Entries(F.Network.All, NetworkSyntax.Parse).Concat(flags.Entries(F.Network.Add, NetworkSyntax.Parse))
            .Select(n => n.Target).Concat(flags.Values(F.Network.Remove));

    /// <summary>A policy that always restarts. The default value on the wire would mean never.</summary>
    public static RestartPolicy NewRestartPolicy() => new() { Condition = RestartPolicy.Types.RestartCondition.Any };

    // A new list of labels does not drop those that managers keep through every update, or those that other flags set.
    private static void MergeLabels(GivenFlags flags, Annotations annotations)
    {
        string[] names =
        [
            SkepLabels.Workdir.Name, SkepLabels.Swap.Name, SkepLabels.Ingress.Name, .. DataLabels.All.Select(static label => label.Name),
            .. SkepLabels.FlagLabels.Select(static label => label.Name).Except(flags.Entries(F.Label.Remove, PairList.SplitNames)),
        ];
        KeyValuePair<string, string>[] kept = [.. annotations.Labels.Where(label => names.Contains(label.Key))];
        Array.ForEach(kept, label => annotations.Labels.Remove(label.Key));
        F.Label.Merge(flags, annotations.Labels);
        Array.ForEach(kept, label => annotations.Labels.TryAdd(label.Key, label.Value));
    }

    private static void MergeRestart(GivenFlags flags, ServiceSpec spec, bool isNew)
    {
        if (flags.Has(F.RestartCondition))
        {
            // Docker's word for "failure" is on-failure.
            string condition = flags.Text(F.RestartCondition, "") == "on-failure" ? "failure" : flags.Choice(F.RestartCondition);
            RestartOf(spec.Task).Condition = condition switch
            {
                "none" => RestartPolicy.Types.RestartCondition.None,
                "failure" => RestartPolicy.Types.RestartCondition.OnFailure,
                _ => RestartPolicy.Types.RestartCondition.Any,
            };
        }
        else if (isNew && ModeMerge.IsJob(spec))
        {
            RestartOf(spec.Task).Condition = RestartPolicy.Types.RestartCondition.OnFailure;
        }
        if (flags.Has(F.RestartDelay))
        {
            RestartOf(spec.Task).Delay = flags.Duration(F.RestartDelay, null);
        }
        if (flags.Has(F.RestartMaxAttempts))
        {
            RestartOf(spec.Task).MaxAttempts = flags.Number(F.RestartMaxAttempts, 0UL);
        }
        if (flags.Has(F.RestartWindow))
        {
            RestartOf(spec.Task).Window = flags.Duration(F.RestartWindow, null);
        }
    }

    private static RestartPolicy RestartOf(TaskSpec task) => task.Restart ??= NewRestartPolicy();
}
