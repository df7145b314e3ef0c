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
    private const int PieceBytes = 256 * 1024;
    private const long DefaultWorkersAtATime = 10;

    // Longer than a node needs to fetch the package, and to roll back to its previous binaries.
    private static readonly TimeSpan NodeWithin = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private static readonly Argument<string[]> Words = CommandFactory.Words("file");
    private static readonly Option<long> WorkersAtATime = CommonFlags.Integer(
        "--parallel", $"Number of workers to upgrade in parallel (default {DefaultWorkersAtATime})");

    public static Command Make() => CommandFactory.Make(
        "upgrade", "Upgrade all nodes to the binaries in a package, one manager at a time", RunAsync, Words, WorkersAtATime);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        string path = s.One(Words, "file missing: specify the package, for example swarmctl cluster upgrade skep_0.2.0_amd64.deb");
        long atATime = s.Has(WorkersAtATime) ? s.Flags.GetValue(WorkersAtATime) : DefaultWorkersAtATime;
        if (atATime is < 1 or > 1000)
        {
            throw new UserException($"invalid argument \"{atATime}\" for --parallel: expected 1 to 1000");
        }
        string digest = Digest(path);
        IReadOnlyList<Node> nodes = await NodesAsync(s, ct);
        var plan = UpgradePlan.Of(nodes, digest, (int)atATime);
        await TellAsync(s, plan, ct);
        s.Connection.Retries = true;
        string request = PackageLabels.Request(digest, UpgradePlan.NextAttempt(nodes, s.Now));
        int all = plan.Steps.Sum(step => step.Count);
        var done = new HashSet<string>();
        foreach (Node down in plan.Down)
        {
            await RequestAsync(s, down.Id, request, ct);
        }
        foreach (IReadOnlyList<Node> step in plan.Steps)
        {
            await WaitForManagersAsync(s, ct);
            await GiveAsync(s, path, digest, ct);
            foreach (Node node in step)
            {
                await RequestAsync(s, node.Id, request, ct);
            }
            if (await FollowAsync(s, step, request, done, ct) is { } problem)
            {
                throw new UserException(
                    $"{problem}\n{done.Count} of {all} nodes were upgraded; both builds work together. To continue, fix this and run "
                    + "the same command again. To roll back, run it with the previous package.");
            }
        }
        if (s.Json)
        {
            s.WriteJson(await NodesAsync(s, ct));
        }
        else
        {
            s.Output.WriteLine(
                all > 0 ? $"{all} nodes were upgraded."
                : plan.Done.Count > 0 && plan.Unsupported.Count == 0 ? "Every node already runs these binaries."
                : "No node was upgraded.");
        }
        foreach (Node node in plan.Unsupported)
        {
            s.Fail($"{ObjectNames.Of(node)} was skipped: {PackageLabels.WhyUnable(node)}");
        }
    }

    private static string Digest(string path)
    {
        try
        {
            using FileStream file = File.OpenRead(path);
            return Convert.ToHexStringLower(SHA256.HashData(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException($"{path} cannot be read: {e.Message}");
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

    // The leader changes while managers are upgraded, and the next one may not have the package.
    private static async Task GiveAsync(Session s, string path, string digest, CancellationToken ct)
    {
        var packages = new Packages.PackagesClient(s.Connection.Invoker);
        try
        {
            await packages.DescribeAsync(new() { Digest = digest }, cancellationToken: ct);
            return;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // The package is uploaded below.
        }
        using AsyncClientStreamingCall<PackagePiece, PackageDescription> call = packages.Keep(cancellationToken: ct);
        await using FileStream file = File.OpenRead(path);
        byte[] buffer = new byte[PieceBytes];
        try
        {
            await call.RequestStream.WriteAsync(
                new() { Description = new() { Digest = digest, SizeBytes = file.Length } }, ct);
            while (await file.ReadAsync(buffer, ct) is > 0 and int read)
            {
                await call.RequestStream.WriteAsync(new() { Data = ByteString.CopyFrom(buffer, 0, read) }, ct);
            }
            await call.RequestStream.CompleteAsync();
        }
        catch (Exception e) when (e is RpcException or CallEndedException)
        {
            // The response explains why the leader stopped the upload.
        }
        await call.ResponseAsync;
    }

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
        Session s, IReadOnlyList<Node> step, string request, HashSet<string> done, CancellationToken ct)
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
                if (PackageLabels.WhyFailed(node, request) is { } why)
                {
                    return $"{name} rolled back to its previous binaries: {why}";
                }
                if (node.Status?.State == NodeStatus.Types.State.Ready
                    && PackageLabels.InstalledOn(node) == request)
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
            ManagersStatus? status = await TryAsync(async () => await new Managers.ManagersClient(s.Connection.Invoker)
                .StatusAsync(new(), cancellationToken: ct));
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
