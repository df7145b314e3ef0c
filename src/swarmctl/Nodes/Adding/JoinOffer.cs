using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.V1;
using Swarmctl.Connection;

namespace Swarmctl.Nodes.Adding;

/// <summary>What a machine needs to join: the managers' addresses, a token, and the package that the leader serves.</summary>
/// <param name="Addresses">Where managers can be reached, the leader first.</param>
/// <param name="Token">The join token of the requested role.</param>
/// <param name="Package">The leader's own binaries.</param>
internal sealed record JoinOffer(string ClusterId, IReadOnlyList<string> Addresses, string Token, PackageDescription Package)
{
    /// <summary>Queries the managers.</summary>
    /// <param name="asManager">Whether the machine joins as a manager.</param>
    /// <param name="address">The address from the command line; null to use the advertised ones.</param>
    /// <exception cref="UserException">The managers cannot be joined from another machine, or have no package.</exception>
    public static async Task<JoinOffer> QueryAsync(Session s, bool asManager, string? address, CancellationToken ct)
    {
        Cluster cluster = (await s.Control.ListClustersAsync(new(), cancellationToken: ct)).Clusters.FirstOrDefault()
            ?? throw new UserException("the cluster is not bootstrapped yet; try again in a moment");
        JoinTokens tokens = cluster.RootCa.JoinTokens;
        try
        {
            PackageDescription package = await new Packages.PackagesClient(s.Connection.Invoker)
                .DescribeAsync(new(), cancellationToken: ct);
            ManagersStatus status = await new Managers.ManagersClient(s.Connection.Invoker)
                .StatusAsync(new(), cancellationToken: ct);
            return new(cluster.Id, address is null ? Reachable(status) : [address], asManager ? tokens.Manager : tokens.Worker, package);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(
                "the leader cannot serve its binaries to other machines: it runs Skep 0.1.0 or Docker. Upgrade it, or install Skep "
                + "on the machine yourself and start swarmd there with --join-addr and --join-token");
        }
    }

    /// <summary>The managers' addresses that are reachable from other machines, the leader's first.</summary>
    /// <exception cref="UserException">There are none.</exception>
    internal static IReadOnlyList<string> Reachable(ManagersStatus status)
    {
        List<ManagerMember> members = [.. status.Members.Where(static m => m.Address.Length > 0)
            .OrderByDescending(static m => m.Leader).ThenByDescending(static m => m.Reachable)];
        List<string> addresses = [.. members.Select(static m => m.Address).Where(static a => !ServerDiscovery.IsLocal(a))];
        return addresses.Count > 0 ? addresses : throw new UserException(
            $"the managers advertise {string.Join(", ", members.Select(static m => m.Address))}, which other machines cannot reach. "
            + "Specify a reachable address: --join-addr 10.0.0.1:4242; or start the manager with --advertise-remote-api 10.0.0.1:4242 "
            + "and --listen-remote-api 0.0.0.0:4242");
    }
}
