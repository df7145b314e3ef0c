using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.Compose.Translation;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Validation;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Swarmctl.Services;

namespace Swarmctl.Stacks;

/// <summary><c>stack plan</c>, <c>stack deploy</c> and <c>stack rollback</c>.</summary>
internal static class DeployCommand
{
    public const string Name = "deploy";

    // Every leader that deploys stacks checks the labels up to this level itself.
    private const int LevelWithFirstStacks = 2;

    private static readonly Option<bool> Prune = new("--prune") { Description = "Remove the stack's services that are not in the files" };
    private static readonly Option<bool> NoBuild = new("--no-build")
    {
        Description = "Ignore the key build, and use the images that the cluster or a registry already has",
    };
    private static readonly Option<string> Node = CommonFlags.Text(
        "--node", "Keep all services on this node, also in later deployments; \"any\" ends that", "node");
    public static readonly Option<string> Owner = CommonFlags.Text(
        "--owner", "The label of the team that owns a new stack (default: that of your role, if you have only one)", "key=value");
    public static readonly Option<bool> Detach = new("--detach", "-d")
    {
        Description = "Return once the deployment has started, instead of following it",
    };
    public static readonly Option<bool> Quiet = CommonFlags.Quiet("Print only warnings and errors");
    public static readonly Option<string> Timeout = CommonFlags.Text(
        "--timeout", "How long each service may take to become ready before the deployment fails (default 15m)", "duration");
    private static readonly Option<ulong> To = CommonFlags.Count(
        "--to", "The deployment to return to, as in stack history (default: the last that succeeded before the latest change)");
    private static readonly Option<bool> PruneLater = new("--prune") { Description = "Remove the services that were added since" };
    public static readonly Option<bool> DryRun = new("--dry-run") { Description = "Show the plan, and change nothing" };

    public static Command Plan() => CommandFactory.Make(
        "plan", "Show what a deployment would do, and change nothing; images are neither built nor pushed", ShowPlanAsync,
        [ComposeFlags.Name, .. ComposeFlags.All, Prune, Node, Owner, StackDirectories.Flag, NoBuild, .. StackImages.Flags]);

    public static Command Deploy() => CommandFactory.Make(
        Name, "Build and push a stack's images, deploy or update it, and follow the deployment", DeployAsync,
        [
            ComposeFlags.Name, .. ComposeFlags.All, Prune, Node, Owner, StackDirectories.Flag, NoBuild, .. StackImages.Flags, Detach, Quiet,
            Timeout,
        ]).Alias("up");

    public static Command Rollback() => CommandFactory.Make(
        "rollback", "Deploy an earlier deployment of a stack again; jobs do not run, and data is not rolled back", RollBackAsync,
        [ComposeFlags.Name, .. ComposeFlags.ForName, To, PruneLater, DryRun, Detach, Quiet, Timeout]);

    /// <summary>Follows a deployment that another command has started, and prints its outcome.</summary>
    public static async Task FinishAsync(Session s, string name, Deployment started, CancellationToken ct) =>
        await ConcludeAsync(s, name, await FollowAsync(s, name, started, isSilent: s.Json, ct), s.Json ? TextWriter.Null : s.Output, ct);

    private static async Task ShowPlanAsync(Session s, CancellationToken ct)
    {
        if (await PlanAsync(s, new(), ct) is not var (request, plan, builds))
        {
            return;
        }
        if (builds is not null)
        {
            s.Around.Warn(
                $"a plan builds and pushes nothing, so it does not show changes to these images: {string.Join(", ", builds.Images)}");
        }
        Show(s, request.Stack.Name, plan);
    }

    public static void Show(Session s, string name, StackPlan plan)
    {
        if (s.Json)
        {
            s.WriteJson(plan);
        }
        else if (!s.HasFailed)
        {
            PlanText.Write(s.Output, name, plan);
        }
    }

    private static async Task RollBackAsync(Session s, CancellationToken ct)
    {
        string name = ComposeFlags.NameOf(s);
        var request = new DeployStackRequest
        {
            Stack = new() { Name = name },
            RollbackTo = await StackHistoryCommand.RollbackTargetAsync(s, name, s.Has(To) ? s.Flags.GetValue(To) : null, ct),
            Prune = s.Flags.GetValue(PruneLater),
            Timeout = s.Has(Timeout) ? CommonFlags.Duration(s, Timeout) : null,
        };
        if (!IsSilent(s))
        {
            s.Output.WriteLine($"Rolling back to deployment {request.RollbackTo}");
            await s.Output.FlushAsync(ct);
        }
        StackPlan plan = await RequestPlanAsync(s, request, ct);
        if (s.Flags.GetValue(DryRun))
        {
            Show(s, name, plan);
            return;
        }
        await CarryOutAsync(s, request, plan, ct);
    }

    public static bool IsSilent(Session s) => s.Json || s.Flags.GetValue(Quiet);

    private static async Task DeployAsync(Session s, CancellationToken ct)
    {
        var request = new DeployStackRequest { Timeout = s.Has(Timeout) ? CommonFlags.Duration(s, Timeout) : null };
        if (await PlanAsync(s, request, ct) is not var (_, plan, builds))
        {
            return;
        }
        if (builds is not null && !s.HasFailed)
        {
            // The first plan has checked everything but the new images.
            await builds.RunAsync(plan, IsSilent(s), ct);
            plan = await RequestPlanAsync(s, request, ct);
        }
        await CarryOutAsync(s, request, plan, ct);
    }

    public static async Task CarryOutAsync(Session s, DeployStackRequest request, StackPlan plan, CancellationToken ct)
    {
        string name = request.Stack.Name;
        bool isSilent = IsSilent(s);
        GetStackResponse? stack = null;
        List<string> copied = [];
        if (!s.HasFailed)
        {
            PlanText.Write(isSilent ? TextWriter.Null : s.Output, name, plan);
            await s.Output.FlushAsync(ct);
            copied = await DirectoryCopies.RunAsync(s, DirectoryCopies.In(plan.Directories), ct);
        }
        if (!s.HasFailed)
        {
            request.Fingerprint = plan.Fingerprint;
            DeployStackResponse started = await StartAsync(s, request, ct);
            PlanText.WriteProblems(s, request.Stack, plan = started.Plan);
            stack = started.Deployment is null ? null
                : s.Flags.GetValue(Detach) ? new() { Deployment = started.Deployment }
                : await FollowAsync(s, name, started.Deployment, isSilent, ct);
        }
        if (s.Json)
        {
            WriteJson(s, plan, stack);
        }
        if (stack is null && copied.Count > 0)
        {
            s.Fail($"stack {name} was not deployed, but its copies stay; to delete them: swarmctl volume rm {string.Join(' ', copied)}");
            return;
        }
        await ConcludeAsync(s, name, stack, isSilent ? TextWriter.Null : s.Output, ct);
    }

    // Null if the files have errors.
    private static async Task<(DeployStackRequest, StackPlan, StackBuilds?)?> PlanAsync(
        Session s, DeployStackRequest request, CancellationToken ct)
    {
        List<ImageBuild>? images = s.Flags.GetValue(NoBuild) ? null : [];
        (request.Prune, request.Owner) = (s.Flags.GetValue(Prune), s.Flags.GetValue(Owner) ?? "");
        if (await ComposeFlags.ReadStackAsync(s, images, ct) is not var (stack, source))
        {
            return null;
        }
        (request.Stack, request.Source) = (stack, source);
        StackBuilds? builds = images is { Count: > 0 } ? new(s, stack, images) : null;
        await StackImages.ApplyAsync(s, stack, builds, ct);
        request.NodeId = await NodeIdAsync(s, ct);
        await RequireManagersAsync(s, request, ct);
        DirectoryCopies.Check(s, DirectoryCopies.In(stack.Directories), ct);
        return (request, await RequestPlanAsync(s, request, ct), builds);
    }

    private static async Task<string> NodeIdAsync(Session s, CancellationToken ct) => s.Flags.GetValue(Node) switch
    {
        _ when !s.Has(Node) => "",
        null or "" => throw new UserException($"{Node.Name} is empty: expected a node, or {SkepLabels.AnyNode}"),
        SkepLabels.AnyNode => SkepLabels.AnyNode,
        var name => (await s.LiveNodeAsync(name, ct)).Id,
    };

    // A leader of an earlier release would ignore these settings, and run the tasks without them.
    private static async Task RequireManagersAsync(Session s, DeployStackRequest request, CancellationToken ct)
    {
        ServiceLabel? newest = request.Stack.Services.SelectMany(static service => SkepLabels.GrantedBy(service.Spec))
            .Select(static granted => granted.Label).FirstOrDefault(static label => label.Level > LevelWithFirstStacks);
        bool hasNode = request.NodeId is not ("" or SkepLabels.AnyNode);
        bool hasAddress = request.Stack.Services.Any(static service => FixedAddresses.Of(service.Spec).Any());
        bool hasValues = request.Stack.Values.Count > 0;
        if (newest is null && !hasNode && !hasAddress && !hasValues && request.Stack.Backup is null)
        {
            return;
        }
        IEnumerable<Docker.Swarmkit.V1.Node> nodes = await s.Names.AllNodesAsync(ct);
        if (newest is not null && HostOptionRules.WhyNotAdmitted(newest, nodes) is { } why)
        {
            throw new UserException(why);
        }
        if (hasNode && nodes.FindManagerWithout(Feature.StackNodes) is { } old)
        {
            throw new UserException($"{Node.Name} needs Skep 0.4 or later on all managers: upgrade {ObjectNames.Of(old)}");
        }
        if (request.Stack.Backup is not null && nodes.FindManagerWithout(Feature.StackBackups) is { } earlier)
        {
            throw new UserException($"x-skep.backup needs Skep 0.4 or later on all managers: upgrade {ObjectNames.Of(earlier)}");
        }
        if (hasValues && nodes.FindManagerWithout(Feature.Catalog) is { } without)
        {
            throw new UserException($"a generated input needs Skep 0.4 or later on all managers: upgrade {ObjectNames.Of(without)}");
        }
        if (hasAddress && FixedAddresses.WhyUnsupported(nodes) is { } unsupported)
        {
            throw new UserException(unsupported);
        }
    }

    public static async Task<StackPlan> RequestPlanAsync(Session s, DeployStackRequest request, CancellationToken ct)
    {
        StackPlan plan = await StackCalls.CallAsync(s, c => c.PlanAsync(request, cancellationToken: ct));
        PlanText.WriteProblems(s, request.Stack, plan);

        // An earlier leader ignores the field.
        return s.HasFailed || request.Owner.Length == 0 || plan.Owner == request.Owner ? plan
            : throw new UserException($"{Owner.Name} needs Skep 0.4 or later on all managers, and a role for the whole stack");
    }

    private static async Task<DeployStackResponse> StartAsync(Session s, DeployStackRequest request, CancellationToken ct)
    {
        string unknown = $"The deployment may have started; to check: swarmctl stack why {request.Stack.Name}";
        try
        {
            return await StackCalls.CallAsync(s, c => c.DeployAsync(request, cancellationToken: ct));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && ControlConnection.WhyUnreachable(e, "") is null)
        {
            throw new UserException($"{e.Status.Detail.TrimEnd('.')}. {unknown}");
        }
        catch (OperationCanceledException)
        {
            s.Errors.WriteLine($"Interrupted. {unknown}");
            throw;
        }
    }

    private static async Task<GetStackResponse> FollowAsync(Session s, string name, Deployment started, bool isSilent, CancellationToken ct)
    {
        try
        {
            return await DeploymentProgress.FollowAsync(s, name, started, isSilent, ct);
        }
        catch (OperationCanceledException)
        {
            s.Errors.WriteLine($"Stopped following. The deployment continues; to see its state: swarmctl stack why {name}");
            throw;
        }
    }

    private static void WriteJson(Session s, StackPlan plan, GetStackResponse? stack) => s.WriteJsonObject(json =>
    {
        json.WritePropertyName("plan");
        json.WriteRawValue(JsonText.Of(plan));
        if (stack is not null)
        {
            json.WritePropertyName("deployment");
            json.WriteRawValue(JsonText.Of(stack.Deployment));
            json.WritePropertyName("services");
            json.WriteRawValue(JsonText.Of(stack.Services));
        }
    });

    private static async Task ConcludeAsync(Session s, string name, GetStackResponse? stack, TextWriter output, CancellationToken ct)
    {
        await s.Output.FlushAsync(ct);
        switch (stack?.Deployment)
        {
            case null:
                s.Fail($"stack {name} was not deployed, and nothing was changed");
                break;
            case { State: Deployment.Types.State.Running } running:
                output.WriteLine($"Deployment {running.Number} of stack {name} has started; to see its state: swarmctl stack why {name}");
                break;
            case { State: Deployment.Types.State.Failed } failed:
                s.Fail($"deployment {failed.Number} of stack {name} failed: {OneLine.Of(failed.Message)}\nMore: swarmctl stack why {name}");
                break;
            default:
                output.WriteLine($"Stack {name} is deployed.");
                PortText.Write(output, stack.Services);
                await StackRoutes.WriteAsync(s, output, stack.Services, ct);
                foreach (string line in stack.Package?.Notes.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [])
                {
                    output.WriteLine(OneLine.Of(line));
                }
                break;
        }
    }
}
