using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Specs.Flags;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Routes;

namespace Swarmctl.Clusters;

/// <summary><c>swarmctl cluster …</c></summary>
internal static class ClusterCommands
{
    private static readonly Argument<string[]> Words = CommandFactory.Words("cluster name");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display IDs");
    private static readonly FilterFlag Filter = new("id", "label", "name");
    private static readonly Option<bool> Autolock = new("--autolock")
    {
        Description = "Enable or disable manager autolocking (requiring an unlock key to start a stopped manager)",
    };
    private static readonly Option<string> CertExpiry = CommonFlags.Text(
        "--certexpiry", "Duration node certificates will be valid for (default 2160h0m0s)", "duration");
    private static readonly ListFlags ExternalCa = new(
        Flag.List("--external-ca", "Specifications of one or more certificate signing endpoints", "external-ca"),
        "--external-ca",
        "a certificate signing endpoint",
        "URL");
    private static readonly Option<string> HeartbeatPeriod = CommonFlags.Text(
        "--heartbeatperiod", "Period when heartbeat is expected to receive from agent", "duration");
    private static readonly Flag LogDriver = Flag.Text("--log-driver", "Set default log driver for cluster");
    private static readonly Flag LogOpt = Flag.List("--log-opt", "Set options for default log driver");
    private static readonly Option<string> RotateJoinToken = CommonFlags.Text(
        "--rotate-join-token", "Rotate join token for worker or manager");
    private static readonly Option<bool> RotateUnlockKey = new("--rotate-unlock-key") { Description = "Rotate manager unlock key" };
    private static readonly Option<string> Silence = CommonFlags.Text(
        "--silence-timeout", "How long nodes keep their tasks when most become unreachable together (default 10m0s)", "duration");
    private static readonly Option<long> TaskHistory = CommonFlags.Integer(
        "--taskhistory", "Number of historic task entries to retain per slot or node");

    public static Command All() => CommandFactory.Group(
        "cluster", "Manage the cluster: its status, settings, backups and upgrades",
        ClusterBackupCommand.Make(),
        ClusterDiagnoseCommand.Make(),
        CommandFactory.Make("inspect", "Inspect a cluster", InspectAsync, Words),
        CommandFactory.Make("ls", "List clusters", ListAsync, Filter, Quiet),
        ClusterMarkDownCommand.Make(),
        ClusterFinalizeCommand.Make(),
        ClusterRotateCaCommand.Make(),
        ClusterStatusCommand.Make(),
        ClusterUnlockCommand.Make(),
        ClusterUpgradeCommand.Make(),
        CommandFactory.Make("unlock-key", "Get the unlock key for a cluster", UnlockKeyAsync, Words),
        CommandFactory.Make(
            "update", "Update a cluster", UpdateAsync,
            [
                Words,
                Autolock,
                CertExpiry,
                .. SpecOptions.Of([ExternalCa.All, .. ExternalCa.PerEntry]),
                HeartbeatPeriod,
                .. SpecOptions.Of(LogDriver, LogOpt),
                RotateJoinToken,
                RotateUnlockKey,
                Silence,
                TaskHistory,
                .. EncryptionFlags.All,
                .. RoutingFlags.All,
            ]));

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        Cluster cluster = await s.ClusterAsync(s.One(Words, "cluster name missing"), ct);
        if (s.Json)
        {
            s.WriteJson(cluster);
            return;
        }
        s.Output.Write(ClusterSummary.Of(cluster) + RouteText.Settings(await RouteCalls.SettingsOrDefaultAsync(s, ct)));
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        Filters filters = Filter.Read(s);
        List<Cluster> clusters = [.. (await s.Control.ListClustersAsync(new(), cancellationToken: ct)).Clusters.Where(
            c => filters.Match(c.Id, c.Spec?.Annotations))];
        if (s.Json)
        {
            s.WriteJson(clusters);
        }
        else if (s.Flags.GetValue(Quiet))
        {
            clusters.ForEach(c => s.Output.WriteLine(c.Id));
        }
        else
        {
            TabText table = TabText.ForList().Header("ID", "Name");
            clusters.ForEach(c => table.Line($"{c.Id}\t{c.Spec?.Annotations?.Name}"));
            s.Output.Write(table);
        }
    }

    private static async Task UnlockKeyAsync(Session s, CancellationToken ct)
    {
        s.One(Words, "cluster name missing");
        GetUnlockKeyResponse response = await new CA.CAClient(s.Connection.Invoker).GetUnlockKeyAsync(new(), cancellationToken: ct);
        if (response.UnlockKey.IsEmpty)
        {
            throw new UserException("Managers not auto-locked");
        }
        s.Output.WriteLine("SWMKEY-1-" + Convert.ToBase64String(response.UnlockKey.Span).TrimEnd('='));
    }

    private static async Task UpdateAsync(Session s, CancellationToken ct)
    {
        string name = s.One(Words, "cluster name missing");
        KeyRotation rotation = Rotation(s);
        if (RoutingFlags.All.Any(s.Has))
        {
            // These settings are stored apart, so a mistake in the name or in another flag must be found before they change.
            Merge(s, (await s.ClusterAsync(name, ct)).Spec);
            await RoutingFlags.ApplyAsync(s, ct);
        }
        ClusterSpec? wanted = null;
        Cluster updated = await VersionedChange.MakeAsync(
            () => s.ClusterAsync(name, ct),
            cluster => cluster.Meta?.Version,
            async cluster =>
            {
                wanted = cluster.Spec.Clone();
                Merge(s, wanted);
                var request = new UpdateClusterRequest
                {
                    ClusterId = cluster.Id,
                    ClusterVersion = cluster.Meta?.Version,
                    Spec = wanted,
                    Rotation = rotation,
                };
                return (await s.Control.UpdateClusterAsync(request, cancellationToken: ct)).Cluster;
            },
            cluster => rotation.Equals(new KeyRotation()) && cluster.Spec.Equals(wanted));
        await (EncryptionFlags.All.Any(s.Has) ? EncryptionFlags.ApplyAsync(s, ct) : Task.CompletedTask);
        s.Output.WriteLine(
            rotation.WorkerJoinToken ? updated.RootCa.JoinTokens.Worker
            : rotation.ManagerJoinToken ? updated.RootCa.JoinTokens.Manager
            : updated.Id);
    }

    private static KeyRotation Rotation(Session s)
    {
        var rotation = new KeyRotation { ManagerUnlockKey = s.Flags.GetValue(RotateUnlockKey) };
        if (s.Has(RotateJoinToken))
        {
            switch (s.Flags.GetValue(RotateJoinToken)!.ToLowerInvariant())
            {
                case "worker": rotation.WorkerJoinToken = true; break;
                case "manager": rotation.ManagerJoinToken = true; break;
                default: throw new UserException("--rotate-join-token flag must be followed by 'worker' or 'manager'");
            }
        }
        return rotation;
    }

    private static void Merge(Session s, ClusterSpec spec)
    {
        if (s.Has(CertExpiry))
        {
            (spec.CaConfig ??= new()).NodeCertExpiry = CommonFlags.Duration(s, CertExpiry);
        }
        GivenFlags flags = s.ReadFlags();
        if (ExternalCa.PerEntry.Append(ExternalCa.All).Any(flags.Has))
        {
            ExternalCa.Merge(
                flags,
                (spec.CaConfig ??= new()).ExternalCas,
                flag => ExternalCaFlag.Parse(flags.Given(flag).Where(v => v.Length > 0)),
                ca => ca.Url);
        }
        if (s.Has(TaskHistory))
        {
            (spec.Orchestration ??= new()).TaskHistoryRetentionLimit = s.Flags.GetValue(TaskHistory);
        }
        if (s.Has(HeartbeatPeriod))
        {
            (spec.Dispatcher ??= new()).HeartbeatPeriod = CommonFlags.Duration(s, HeartbeatPeriod);
        }
        if (s.Has(Silence))
        {
            (spec.Annotations ??= new()).Labels[SilenceTimeout.Label] = GoDuration.Format(CommonFlags.Duration(s, Silence));
        }
        if (s.Has(Autolock))
        {
            (spec.EncryptionConfig ??= new()).AutoLockManagers = s.Flags.GetValue(Autolock);
        }
        if (flags.Has(LogDriver) || flags.Has(LogOpt))
        {
            (spec.TaskDefaults ??= new()).LogDriver = LogDriverFlags.Merge(flags, LogDriver, LogOpt, spec.TaskDefaults.LogDriver);
        }
    }
}
