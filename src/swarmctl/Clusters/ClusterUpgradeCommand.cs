using System.CommandLine;
using System.Security.Cryptography;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;

namespace Swarmctl.Clusters;

/// <summary>
/// <c>cluster upgrade</c>: uploads a package, and makes the nodes replace their binaries: one manager at a time, then the workers. Node
/// labels record the desired package, so a node that is down catches up when it reconnects.
/// </summary>
internal static class ClusterUpgradeCommand
{
    private const long DefaultWorkersAtATime = 10;

    // Longer than a node needs to fetch the package, and to roll back to its previous binaries.
    private static readonly TimeSpan NodeWithin = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private static readonly Argument<string[]> Words = CommandFactory.Words("file [file]");
    private static readonly Option<long> WorkersAtATime = CommonFlags.Integer(
        "--parallel", $"Number of workers to upgrade in parallel (default {DefaultWorkersAtATime})");

    public static Command Make() => CommandFactory.Make(
        "upgrade", "Upgrade all nodes to the binaries in a package, one manager at a time", RunAsync, Words, WorkersAtATime);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string[] paths = s.Flags.GetValue(Words) is { Length: 1 or 2 } files ? files : throw new UserException(
            "file missing: specify one package for each architecture, for example swarmctl cluster upgrade skep_0.2.0_amd64.deb");
        long atATime = s.Has(WorkersAtATime) ? s.Flags.GetValue(WorkersAtATime) : DefaultWorkersAtATime;
        if (atATime is < 1 or > 1000)
        {
            throw new UserException($"invalid argument \"{atATime}\" for --parallel: expected 1 to 1000");
        }
        await CheckDowngradeAsync(s, paths, ct);
        List<UploadedPackage> packages = [];
        foreach (string path in paths)
        {
            packages.Add(await UploadedPackage.UploadAsync(s, path, ct));
        }
        IReadOnlyList<Node> nodes = await NodesAsync(s, ct);
        if (packages.Find(static p => p.Architecture.Length == 0) is { } unknown
            && nodes.Where(SkepMark.IsOn).DistinctBy(UpgradePlan.ArchitectureOf).Count() > 1)
        {
            throw new UserException($"the nodes have two architectures, so the name {unknown.Path} must end with amd64.deb or arm64.deb");
        }
        string DigestFor(Node node) => UpgradePlan.PackageFor(node, packages).Description.Digest;
        var plan = UpgradePlan.Of(nodes, DigestFor, (int)atATime);
        await TellAsync(s, plan, ct);
        BrokerRestarts brokers = await BrokerRestarts.BeginAsync(s, plan, ct);
        s.Connection.Retries = true;
        s.Around.ExpectElections();
        long attempt = UpgradePlan.NextAttempt(nodes, s.Now);
        string RequestFor(Node node) => PackageLabels.Request(DigestFor(node), attempt);
        int all = plan.Steps.Sum(step => step.Count);
        var done = new HashSet<string>();
        foreach (Node down in plan.Down)
        {
            await RequestAsync(s, down.Id, RequestFor(down), ct);
        }
        foreach (IReadOnlyList<Node> step in plan.Steps)
        {
            await WaitForManagersAsync(s, ct);
            await brokers.WaitBeforeAsync(step, ct);
            await EnsurePackagesAsync();
            foreach (Node node in step)
            {
                await RequestAsync(s, node.Id, RequestFor(node), ct);
            }
            if (await FollowAsync(s, step, RequestFor, done, ct) is { } problem)
            {
                throw new UserException(
                    $"{problem}\n{done.Count} of {all} nodes were upgraded; both builds work together. To continue, fix this and run "
                    + "the same command again. To roll back, run it with the previous package.");
            }
        }
        if (plan.Down.Count > 0 && packages.Count > 1)
        {
            // The last step may have elected a leader that has only the package for its own architecture.
            await WaitForManagersAsync(s, ct);
            await EnsurePackagesAsync();
        }
        if (s.Json)
        {
            s.WriteJson(await NodesAsync(s, ct));
        }
        else
        {
            s.Output.WriteLine(
                all > 0 ? $"{all} {(all == 1 ? "node was" : "nodes were")} upgraded."
                : plan.Done.Count > 0 && plan.Unsupported.Count == 0 ? "Every node already runs these binaries."
                : "No node was upgraded.");
            if (await TryAsync(() => StatusAsync(s, ct)) is { CanFinalizeUpgrade: true })
            {
                s.Output.WriteLine(ClusterFinalizeCommand.Hint);
            }
        }
        foreach (Node node in plan.Unsupported)
        {
            s.Fail($"{ObjectNames.Of(node)} was skipped: {PackageLabels.WhyUnable(node)}");
        }

        Task EnsurePackagesAsync() => Task.WhenAll(packages.Select(package => package.EnsureAsync(s, ct)));
    }

    private static async Task<ManagersStatus> StatusAsync(Session s, CancellationToken ct) =>
        await new Managers.ManagersClient(s.Connection.Invoker).StatusAsync(new(), cancellationToken: ct);

    private static async Task CheckDowngradeAsync(Session s, string[] paths, CancellationToken ct)
    {
        // With a manager of the earlier release, the pins are off already, and this may be the way back from a failed upgrade.
        if (!paths.Any(DowngradeCheck.IgnoresPins) || (await NodesAsync(s, ct)).FindManagerWithout(Feature.FoundData) is not null)
        {
            return;
        }
        if ((await StatusAsync(s, ct)).StoreFormat >= DowngradeCheck.FinalizedFormat)
        {
            throw new UserException(
                "managers of that release cannot read this cluster's store, because the cluster is new or its upgrade was finalized: "
                + "use a package of 0.4.0 or later");
        }
        ListServicesResponse all = await s.Control.ListServicesAsync(new(), cancellationToken: ct);
        if ((DowngradeCheck.WhyRefused(all.Services) ?? DowngradeCheck.WhyUnsupported(all.Services)) is { } refusal)
        {
            throw new UserException(refusal);
        }
    }

    private static async Task TellAsync(Session s, UpgradePlan plan, CancellationToken ct)
    {
        ListClustersResponse clusters = await s.Control.ListClustersAsync(new(), cancellationToken: ct);
        if (clusters.Clusters.FirstOrDefault()?.Spec?.EncryptionConfig?.AutoLockManagers == true && plan.Steps.Count > 0)
        {
            s.Around.Warn("managers are locked after a restart: unlock each on its machine, with swarmctl cluster unlock");
        }
        if (plan.Foreign.Count > 0)
        {
            s.Around.Warn($"Docker Engines are skipped: {Names(plan.Foreign)}");
        }
        if (plan.Down.Count > 0)
        {
            s.Around.Warn($"{Names(plan.Down)} {(plan.Down.Count == 1 ? "is" : "are")} down, and will be upgraded on reconnecting");
        }
    }

    private static string Names(IReadOnlyList<Node> nodes) =>
        string.Join(", ", nodes.Take(5).Select(ObjectNames.Of)) + (nodes.Count > 5 ? $" and {nodes.Count - 5} more" : "");

    private static async Task<IReadOnlyList<Node>> NodesAsync(Session s, CancellationToken ct) =>
        (await s.Control.ListNodesAsync(new(), cancellationToken: ct)).Nodes;

    private static Task<Node> RequestAsync(Session s, string nodeId, string request, CancellationToken ct) => VersionedChange.MakeAsync(
        async () => (await s.Control.GetNodeAsync(new() { NodeId = nodeId }, cancellationToken: ct)).Node,
        node => node.Meta?.Version,
        async node =>
        {
            NodeSpec spec = node.Spec.Clone();
            (spec.Annotations ??= new()).Labels[PackageLabels.Wanted] = request;
            var update = new UpdateNodeRequest { NodeId = nodeId, NodeVersion = node.Meta?.Version, Spec = spec };
            return (await s.Control.UpdateNodeAsync(update, cancellationToken: ct)).Node;
        },
        node => node.Spec?.Annotations?.Labels.TryGetValue(PackageLabels.Wanted, out string? has) == true && has == request);

    // Waits until every node of a step runs the new binaries. Returns the first problem.
    private static async Task<string?> FollowAsync(
        Session s, IReadOnlyList<Node> step, Func<Node, string> requestFor, HashSet<string> done, CancellationToken ct)
    {
        long start = s.Time.GetTimestamp();
        var waiting = step.ToDictionary(n => n.Id, ObjectNames.Of);
        while (true)
        {
            foreach (Node node in await TryAsync(() => NodesAsync(s, ct)) ?? [])
            {
                if (!waiting.TryGetValue(node.Id, out string? name))
                {
                    continue;
                }
                if (PackageLabels.WhyFailed(node, requestFor(node)) is { } why)
                {
                    return $"{name} rolled back to its previous binaries: {why}";
                }
                if (node.Status?.State == NodeStatus.Types.State.Ready
                    && PackageLabels.InstalledOn(node) == requestFor(node))
                {
                    waiting.Remove(node.Id);
                    done.Add(node.Id);
                    if (!s.Json)
                    {
                        s.Output.WriteLine($"{name} runs the new binaries after {s.Time.GetElapsedTime(start).TotalSeconds:0} s");
                        await s.Output.FlushAsync(ct);
                    }
                }
            }
            if (waiting.Count == 0)
            {
                return null;
            }
            if (s.Time.GetElapsedTime(start) > NodeWithin)
            {
                return $"{string.Join(", ", waiting.Values.Take(5))} did not replace the binaries within "
                    + $"{NodeWithin.TotalMinutes:0} minutes: is swarmd running there? Check its log";
            }
            await Task.Delay(Pause, s.Time, ct);
        }
    }

    private static async Task WaitForManagersAsync(Session s, CancellationToken ct)
    {
        long start = s.Time.GetTimestamp();
        while (true)
        {
            ManagersStatus? status = await TryAsync(() => StatusAsync(s, ct));
            string? trouble = status is null ? "no manager responds" : UpgradePlan.FindProblem(status);
            if (trouble is null)
            {
                return;
            }
            if (s.Time.GetElapsedTime(start) > TimeSpan.FromMinutes(1))
            {
                throw new UserException(
                    $"{trouble}. Upgrading another manager could lose quorum: fix this first (swarmctl cluster status), and run "
                    + "the same command again");
            }
            await Task.Delay(Pause, s.Time, ct);
        }
    }

    // A restarting manager is briefly unavailable.
    private static async Task<T?> TryAsync<T>(Func<Task<T>> ask)
        where T : class
    {
        try
        {
            return await ask();
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable or StatusCode.Internal or StatusCode.Cancelled)
        {
            return null;
        }
    }
}
