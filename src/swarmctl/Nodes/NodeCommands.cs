using System.CommandLine;
using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Grpc.Core;
using Skep.Api;
using Skep.Specs.Flags;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Nodes.Adding;
using Swarmctl.Output;
using Swarmctl.Routes;
using Swarmctl.Tasks;

namespace Swarmctl.Nodes;

/// <summary><c>swarmctl node …</c></summary>
internal static class NodeCommands
{
    /// <summary>SwarmKit's error for a change that changes nothing.</summary>
    public const string AlreadySet = "node attribute was already set to the requested value";

    private static readonly Argument<string[]> Words = CommandFactory.Words("node ID");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display IDs");
    private static readonly Option<bool> AllTasks = CommonFlags.AllTasks();
    private static readonly FilterFlag Filter = new("id", "label", "membership", "name", "node.label", "role");
    private static readonly FilterFlag TaskFilter = new("desired-state", "id", "label", "name", "service");
    private static readonly ListFlags Label = new(Flag.List("--label", "node label (key=value)"), "--label", "a node label", "key");
    private static readonly Option<bool> AllowRouter = new("--allow-router")
    {
        Description = "Let a worker be an HTTP router, which gets the private keys of all routed hosts (=false revokes it)",
    };

    public static Command All() => CommandFactory.Group(
        "node", "Manage the cluster's machines",
        CommandFactory.Make(
            "activate", "Activate a node", (s, ct) => ChangeAsync(s, n => n.Availability = NodeSpec.Types.Availability.Active, ct), Words),
        NodeAddCommand.Make(),
        CommandFactory.Make(
            "demote",
            "Demote a node from a manager to a worker",
            (s, ct) => ChangeAsync(s, n => n.DesiredRole = NodeRole.Worker, ct),
            Words),
        DrainCommand.Make(),
        CommandFactory.Make("inspect", "Inspect a node", InspectAsync, Words, AllTasks),
        CommandFactory.Make("ls", "List nodes", ListAsync, Filter, Quiet),
        CommandFactory.Make(
            "pause", "Pause a node", (s, ct) => ChangeAsync(s, n => n.Availability = NodeSpec.Types.Availability.Pause, ct), Words),
        CommandFactory.Make(
            "promote", "Promote a node to a manager", (s, ct) => ChangeAsync(s, n => n.DesiredRole = NodeRole.Manager, ct), Words),
        CommandFactory.Make(
            "ps", "List the tasks of nodes (without arguments: of this node)", ListTasksAsync, Words, TaskFilter, TaskHistory.Quiet),
        RemoveNodeCommand.Make(),
        CommandFactory.Make(
            "update", "Update a node", UpdateAsync, [Words, AllowRouter, .. SpecOptions.Of([Label.All, .. Label.PerEntry])]),
        CommandFactory.Make("why", "Show a node's data path and problems, and how to fix them", WhyAsync, Words));

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        Filters filters = Filter.Read(s);
        var request = new ListNodesRequest
        {
            Filters = new()
            {
                Roles = { filters.Choices<NodeRole>("role") },
                Memberships = { filters.Choices<NodeSpec.Types.Membership>("membership") },
            },
        };
        List<Node> nodes = [.. (await s.Control.ListNodesAsync(request, cancellationToken: ct)).Nodes
            .Where(n => filters.Match(n.Id, NameOf(n)) && filters.Labels("label", n.Description?.Engine?.Labels)
                && filters.Labels("node.label", n.Spec?.Annotations?.Labels))
            .OrderBy(n => n.Id, StringComparer.Ordinal)];
        if (s.Json)
        {
            s.WriteJson(nodes);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            nodes.ForEach(n => s.Output.WriteLine(n.Id));
            return;
        }
        TabText table = TabText.ForList().Header("ID", "Name", "Membership", "Status", "Availability", "Manager Status");
        foreach (Node node in nodes)
        {
            string manager = node.ManagerStatus is { } m ? WireNames.Of(m.Reachability) + (m.Leader ? " *" : "")
                : node.Spec?.DesiredRole == NodeRole.Manager ? "AWAITED"
                : "";
            table.Line(
                string.Join(
                    '\t',
                    node.Id,
                    NameOf(node),
                    WireNames.Of(node.Spec!.Membership),
                    WireNames.Of(node.Status?.State ?? default),
                    WireNames.Of(node.Spec.Availability),
                    manager));
        }
        s.Output.Write(table);
    }

    private static string NameOf(Node node) =>
        node.Spec?.Annotations?.Name is { Length: > 0 } given ? given : node.Description?.Hostname ?? "";

    private static async Task ListTasksAsync(Session s, CancellationToken ct)
    {
        Filters filters = TaskFilter.Read(s);
        var within = new ListTasksRequest.Types.Filters();
        if (s.Flags.GetValue(Words) is { Length: > 0 } names)
        {
            await s.EachAsync(
                names,
                async name => within.NodeIds.Add(
                    name == "self"
                        ? await ThisNodeAsync(s, ct)
                        : (await s.NodeAsync(name, ct)).Id));
        }
        else
        {
            within.NodeIds.Add(await ThisNodeAsync(s, ct));
        }
        if (within.NodeIds.Count > 0)
        {
            await TaskHistory.WriteAsync(s, await TaskQuery.FindAsync(s, filters, within, ct), ct);
        }
    }

    private static async Task<string> ThisNodeAsync(Session s, CancellationToken ct) =>
        await ControlConnection.NodeIdAsync(s.Connection.Socket, ct)
            ?? throw new UserException(
                $"{s.Connection.Socket} does not identify its node; specify the node: swarmctl node ps NODE");

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        Node node = await s.NodeAsync(s.One(Words, "node ID missing"), ct);
        if (s.Json)
        {
            s.WriteJson(node);
            return;
        }
        RepeatedField<SwarmTask> tasks = (await s.Control
            .ListTasksAsync(new() { Filters = new() { NodeIds = { node.Id } } }, cancellationToken: ct)).Tasks;
        s.Output.Write(NodeSummary.Of(node, await HealthAsync(s, node.Id, ct), await RouteCalls.SettingsOrDefaultAsync(s, ct)));
        if (tasks.Count > 0)
        {
            s.Output.WriteLine();
            await TaskTable.WriteAsync(s, tasks, s.Flags.GetValue(AllTasks), ct);
        }
    }

    private static async Task WhyAsync(Session s, CancellationToken ct)
    {
        Node node = await s.NodeAsync(s.One(Words, "node ID missing"), ct);
        ShowNodeHealthResponse health = await HealthAsync(s, node.Id, ct);
        if (s.Json)
        {
            s.WriteJson(health);
            return;
        }
        s.Output.Write(NodeSummary.StatusOf(node, health));
    }

    // Docker's managers and those of earlier versions do not know the call.
    private static async Task<ShowNodeHealthResponse> HealthAsync(Session s, string nodeId, CancellationToken ct)
    {
        try
        {
            return await new NodeHealth.NodeHealthClient(s.Connection.Invoker)
                .ShowAsync(new() { NodeId = nodeId }, cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            return new();
        }
    }

    private static async Task UpdateAsync(Session s, CancellationToken ct)
    {
        bool changesLabels = true;
        if (s.Has(AllowRouter))
        {
            Node node = await s.NodeAsync(s.One(Words, "node ID missing"), ct);
            NodeSpec relabeled = node.Spec.Clone();
            Relabel(s, relabeled);
            changesLabels = !relabeled.Annotations.Labels.Equals(node.Spec.Annotations?.Labels ?? []);
            await SetRouterAsync(s, node, s.Flags.GetValue(AllowRouter), ct);
        }
        await (changesLabels ? ChangeAsync(s, n => Relabel(s, n), ct) : Task.CompletedTask);
    }

    private static async Task SetRouterAsync(Session s, Node node, bool isAllowed, CancellationToken ct)
    {
        await RouteCalls.ChangeSettingsAsync(s, Set, ct);
        if (!isAllowed && node.Role == NodeRole.Manager)
        {
            s.Errors.WriteLine("Warning: a manager may always route; demote the node, or start its swarmd without the router's flags");
        }

        void Set(RoutingSettings settings)
        {
            if (!isAllowed)
            {
                settings.RouterNodeIds.Remove(node.Id);
            }
            else if (!settings.RouterNodeIds.Contains(node.Id))
            {
                settings.RouterNodeIds.Add(node.Id);
            }
        }
    }

    private static Task ChangeAsync(Session s, Action<NodeSpec> change, CancellationToken ct) =>
        ChangeAsync(s, s.One(Words, "node ID missing"), change, ct);

    public static async Task ChangeAsync(Session s, string name, Action<NodeSpec> change, CancellationToken ct)
    {
        NodeSpec? wanted = null;
        await VersionedChange.MakeAsync(
            () => s.NodeAsync(name, ct),
            node => node.Meta?.Version,
            async node =>
            {
                NodeSpec spec = wanted = node.Spec.Clone();
                change(spec);
                if (spec.Equals(node.Spec))
                {
                    return Label.PerEntry.Any(s.ReadFlags().Has)
                        ? node
                        : throw new UserException(AlreadySet);
                }
                return (await s.Control.UpdateNodeAsync(new()
                {
                    NodeId = node.Id,
                    NodeVersion = node.Meta?.Version,
                    Spec = spec,
                }, cancellationToken: ct)).Node;
            },
            node => node.Spec.Equals(wanted));
    }

    private static void Relabel(Session s, NodeSpec spec)
    {
        spec.Annotations ??= new();
        Label.Merge(s.ReadFlags(), spec.Annotations.Labels);
    }
}
