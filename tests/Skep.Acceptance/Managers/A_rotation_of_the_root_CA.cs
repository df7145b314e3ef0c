using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Skep.Acceptance.Peers;
using Skep.Acceptance.Streams;
using Skep.TestEngine;

namespace Skep.Acceptance.Managers;

public sealed class A_rotation_of_the_root_CA
{
    [Fact]
    public async Task Waits_for_a_node_that_is_down_survives_its_leader_and_ends_the_trust_in_the_old_root()
    {
        await using SkepCluster c = await Brokers.StartAsync(3);
        string oldToken = await c.WorkerTokenAsync();
        Daemon worker = c.Join("node-4", oldToken, Brokers.Flags());
        await c.ReadyAsync(4);
        await c.CreateAsync("sleeper", "exec sleep 100000", "--mode", "global");
        string[] tasks = [.. (await c.RunsAsync("sleeper", 4)).Select(static t => t.Id)];
        await Brokers.OkAsync(c, "create", "orders", "--replicas", "3");
        await Brokers.ProduceAsync(c, "orders", ["before"]);
        using var stolen = NodeCertificate.Of(worker);
        await using SslStream open = await NodeCertificate.ConnectAsync(c.Address, stolen, SslApplicationProtocol.Http2);
        await worker.KillAsync();

        string root = await c.OkAsync("cluster", "rotate-ca", "--detach");
        await UntilStatusAsync(c, "The old root CA is still trusted, because the rotation waits for 1 node: node-4");
        worker.Start();
        await Wait.Until(
            "all nodes trust the new root",
            async () => (await c.NodesAsync()).All(node => node.Description.TlsInfo.TrustRoot.ToStringUtf8() == root),
            c.LogsAsync);

        Assert.All(
            c.Daemons, node => Assert.Equal(root, File.ReadAllText(Path.Combine(node.StateDirectory, "certificates/swarm-root-ca.crt"))));
        await Assert.ThrowsAnyAsync<IOException>(
            () => open.ReadExactlyAsync(new byte[1 << 20]).AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        using (Grpc.Net.Client.GrpcChannel channel = stolen.ChannelTo(c.Address))
        {
            await Assert.ThrowsAsync<Grpc.Core.RpcException>(async () => await new CA.CAClient(channel).GetRootCACertificateAsync(new()));
        }
        Assert.Equal(tasks.Order(), (await c.RunsAsync("sleeper", 4)).Select(static t => t.Id).Order());
        await Brokers.ProduceAsync(c, "orders", ["after"]);
        Assert.Equal(["before", "after"], await Brokers.ConsumeAsync(c, "orders"));

        // A second one, to a given root, under another leader.
        string given = Path.Combine(c.Directory, "root");
        await Shell.RunAsync("openssl", [
            "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "800", "-subj", "/CN=example", "-out", given + ".crt", "-keyout",
            given + ".key"]);
        await c.OkAsync("cluster", "rotate-ca", "--detach", "--ca-cert", given + ".crt", "--ca-key", given + ".key");
        await c.ReturnAsync(await c.KillLeaderAsync(), 3);
        await Wait.Until(
            "all nodes trust the given root",
            async () => (await c.NodesAsync()).All(n => n.Description.TlsInfo.TrustRoot.ToStringUtf8() == File.ReadAllText(given + ".crt")),
            c.LogsAsync);

        // Its flags still have the first token.
        await worker.KillAsync();
        worker.Start();
        c.Join("node-5", await c.WorkerTokenAsync());
        await c.ReadyAsync(5);
        Assert.DoesNotContain("another cluster", worker.Log, StringComparison.Ordinal);
        Assert.NotEqual(0, await c.Join("node-6", oldToken).EndedAsync());
    }

    [Fact]
    public async Task Includes_a_Docker_Engine_without_restarting_its_task()
    {
        Assert.SkipWhen(DockerEngine.WhyNot is not null, DockerEngine.WhyNot ?? "");
        Programs.Need();
        using var network = NetworkNamespace.Create();
        await using DockerEngine engine = await DockerEngine.StartAsync(network.Wrapper);
        await using var c = new SkepCluster(network.Outside);
        await c.FoundAsync();
        _ = (await Docker_Engine_as_worker.DockerAsync(engine, "swarm", "join", "--token", await c.WorkerTokenAsync(), c.Address)).Ok;
        await c.ReadyAsync(2);
        await c.OkAsync("service", "create", "--name", "box", "--constraint", "node.role==worker", "busybox:latest", "sleep", "100000");
        SwarmTask task = (await c.RunsAsync("box", 1)).Single();

        using var root = X509Certificate2.CreateFromPem(await c.OkAsync("cluster", "rotate-ca"));

        Assert.All(
            await c.NodesAsync(), node =>
                Assert.Equal(root.PublicKey.ExportSubjectPublicKeyInfo(), node.Description.TlsInfo.CertIssuerPublicKey));
        await c.OkAsync("service", "update", "box", "--replicas", "2");
        Assert.Contains(await c.RunsAsync("box", 2), running => running.Id == task.Id);
    }

    private static Task UntilStatusAsync(SkepCluster c, string text) => Wait.Until(
        $"the status says \"{text}\"",
        async () => (await c.CtlAsync("cluster", "status")).Output.Contains(text, StringComparison.Ordinal),
        c.LogsAsync);
}
