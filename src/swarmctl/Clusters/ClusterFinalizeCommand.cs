using System.CommandLine;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary><c>cluster finalize-upgrade</c>: switches the store to its latest format.</summary>
internal static class ClusterFinalizeCommand
{
    public const string Hint =
        "The upgrade is not finalized, or not since a restore, so features that earlier releases would ignore may be off. "
        + "If you will not downgrade, run swarmctl cluster finalize-upgrade";

    public static Command Make() => CommandFactory.Make(
        "finalize-upgrade", "Turn on the features of this release; managers can then no longer be downgraded", RunAsync);

    private static async Task RunAsync(Session s, CancellationToken ct)
    {
        try
        {
            FinalizeUpgradeResponse response =
                await new Managers.ManagersClient(s.Connection.Invoker).FinalizeUpgradeAsync(new(), cancellationToken: ct);
            if (s.Json)
            {
                s.WriteJson(response);
                return;
            }
            s.Output.WriteLine($"The store has format {response.StoreFormat}");
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException("a manager runs an earlier version of Skep: upgrade all managers first");
        }
    }
}
