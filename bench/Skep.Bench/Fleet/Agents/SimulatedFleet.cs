using System.Security.Cryptography;
using System.Text;
using Docker.Swarmkit.V1;
using Google.Protobuf;
using Grpc.Net.Client;
using Skep.Agent.Session;
using Skep.Api;
using Skep.Bench.Fleet.Load;
using Skep.Identity;
using Skep.Identity.Certificates;
using Skep.Identity.Files;
using Skep.Identity.Tls;

namespace Skep.Bench.Fleet.Agents;

/// <summary>All simulated agents of a cluster. They end with the process: closing thousands of sessions takes a minute.</summary>
internal sealed class SimulatedFleet(Action<SwarmTask> onArrival)
{
    // Real agents each have their own CPU. Thousands of concurrent handshakes in one process would all time out.
    private const int ConnectingAtOnce = 32;

    private SimulatedAgent[] _agents = [];

    public IReadOnlyList<SimulatedAgent> Agents => _agents;

    /// <summary>
    /// Gets a certificate for each node with the join token, all over one connection. Then each agent connects to a random manager.
    /// </summary>
    public async Task JoinAsync(int nodes, Target target, CancellationToken ct)
    {
        RootCA authority = (await target.Control.ListClustersAsync(new(), cancellationToken: ct)).Clusters[0].RootCa;
        var root = RootCa.FromBundle(authority.CaCert.Span);
        using GrpcChannel channel = ManagerChannel.Joining(root, target.Addresses[0]);
        var agents = new SimulatedAgent[nodes];
        var limit = new ParallelOptions { MaxDegreeOfParallelism = ConnectingAtOnce, CancellationToken = ct };
        await Parallel.ForAsync(0, nodes, limit, (i, token) => new(Wait.UntilAnsweredAsync("a certificate", async () =>
        {
            NodeIdentity identity = await CertifyAsync(new(channel), root, authority.JoinTokens.Worker, token);
            var remotes = new Remotes(target.Addresses.Select(static a => new KnownManager("", a)), Random.Shared);
            agents[i] = new(new(identity), remotes, new(i + 1, onArrival));
            return true;
        }, token)));
        _agents = agents;

        var connecting = new SemaphoreSlim(ConnectingAtOnce);
        Array.ForEach(agents, agent => _ = agent.RunAsync(connecting));
    }

    /// <summary>Fails random tasks at a steady rate while the fleet runs.</summary>
    public void StartFailing(double tasksPerSecond) => _ = FailAsync(TimeSpan.FromSeconds(1 / tasksPerSecond));

    private async Task FailAsync(TimeSpan period)
    {
        using var timer = new PeriodicTimer(period);
        while (await timer.WaitForNextTickAsync())
        {
            _agents[Random.Shared.Next(_agents.Length)].Machine.FailOne();
        }
    }

    private static async Task<NodeIdentity> CertifyAsync(NodeCA.NodeCAClient authority, RootCa root, string token, CancellationToken ct)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new IssueNodeCertificateRequest { Token = token, Csr = ByteString.CopyFrom(SigningRequest.Create(key)) };
        string nodeId = (await authority.IssueNodeCertificateAsync(request, SkepMark.NewHeaders(), cancellationToken: ct)).NodeId;
        Certificate issued = (await authority.NodeCertificateStatusAsync(new() { NodeId = nodeId }, cancellationToken: ct)).Certificate;
        byte[] keyPem = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem());
        return NodeIdentity.Create(issued.Certificate_.Span, keyPem, root, DateTimeOffset.UtcNow);
    }
}
