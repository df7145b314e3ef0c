using Google.Protobuf;
using Skep.Networking.Dns;
using Skep.Networking.Model;
using Skep.Networking.Wanted;
using Skep.V1;
using Kind = Skep.V1.TrafficItem.Types.Kind;

namespace Skep.Networking;

// What the DNS server, the relay and the router need. They get a change after the kernel, so they never use a path before it exists.
public sealed partial class NodeNetwork
{
    private List<TrafficItem> _trafficItems = [];
    private TrafficChanges? _served;
    private string? _trafficProblem;

    /// <summary>Whether the table has a local task as the target of a route, so that routers may send requests to it.</summary>
    public bool IsRouted(string taskId) => Locked(() => _state.View.LocalRouteTasks.ContainsKey(taskId));

    private Kind KindOf(EndpointEntry? entry) => entry switch
    {
        { Service: not null } or { Task: not null } => Kind.Name,
        { Routes: not null } or { RouteTask: not null } when _options.IsRouter => Kind.Route,
        _ => Kind.Unspecified,
    };

    private void ChangeEntry(EndpointEntry? before, EndpointEntry? after)
    {
        if (KindOf(before) != Kind.Unspecified && KindOf(before) != KindOf(after))
        {
            _trafficItems.Add(new() { Kind = KindOf(before), Key = before!.Key });
        }
        if (KindOf(after) != Kind.Unspecified)
        {
            bool isWithdrawn = after!.Task is { Serving: true } task && !_state.View.IsServing(task);
            EndpointEntry entry = isWithdrawn ? new(after) { Task = { Serving = false } } : after;
            _trafficItems.Add(new() { Kind = KindOf(after), Key = after.Key, Entry = entry });
        }
    }

    private void PutDnsClient(SwarmTask task) =>
        _trafficItems.Add(new() { Kind = Kind.DnsClient, Key = task.Id, Task = DnsClient.Strip(task).ToByteString() });

    private TrafficChanges TakeTrafficChanges()
    {
        NodeView view = _state.View;
        (List<TrafficItem> items, _trafficItems) = (_trafficItems, []);
        return new(
            items,
            Paths: null,
            HasTable: _table.Version is not null,
            NeedsDns: view.LocalTasks.Values.Any(static task => task.Attachments.Count > 0),
            NeedsRelay: view.Path is not null && view.LocalTasks.Values.Any(static task => task.UsesBuiltIns));
    }

    private async Task<NetworkProblem[]> ServeTrafficAsync(TrafficChanges changes, List<NetworkProblem> problems)
    {
        string? problem = await _options.ServeTraffic(changes with { Paths = _options.IsRouter ? Locked(() => PathsOf(problems)) : null });
        lock (_gate)
        {
            (_served, _trafficProblem) = (changes with { Items = [] }, problem);
        }
        return problem is null ? [] : [new(NetworkProblemKind.Dns, problem)];
    }

    private RoutePaths PathsOf(List<NetworkProblem> problems)
    {
        RoutePaths paths = RoutePlan.PathsOf(_state.View);
        if (!_readyTunnels.Contains(Reserved.TransitLink))
        {
            paths.TunnelProblem = problems.Find(static p => p.Kind == NetworkProblemKind.Kernel)?.Text ?? "";
        }
        return paths;
    }

    private string? WhyNoTraffic(LocalTask task)
    {
        bool needsDns = task.Attachments.Count > 0;
        if ((needsDns && _served?.NeedsDns != true) || (task.UsesBuiltIns && _served?.NeedsRelay != true))
        {
            return "waiting for the node's traffic process";
        }
        return needsDns || task.UsesBuiltIns ? _trafficProblem : null;
    }
}
