using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary><c>cluster mark-down</c>: ends the wait for nodes that fell silent together, so that their tasks are replaced.</summary>
internal static class ClusterMarkDownCommand
{
    public static Command Make() => CommandFactory.Make(
        "mark-down", "Mark nodes that became unreachable together as down, so that their tasks are replaced", RunAsync);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        MarkSilentNodesDownResponse response;
        try
        {
            response = await new Managers.ManagersClient(s.Connection.Invoker).MarkSilentNodesDownAsync(new(), cancellationToken: ct);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(
                "the leader is Docker Swarm or an earlier version of Skep, which marks silent nodes down automatically");
        }
        if (s.Json)
        {
            s.WriteJson(response);
            return;
        }
        s.Output.WriteLine(
            response.Nodes == 0
                ? "No silent node is waiting to be marked down"
                : $"Marking {UserText.Count(response.Nodes, "silent node")} as down, a few per second. See swarmctl node ls");
    }
}
