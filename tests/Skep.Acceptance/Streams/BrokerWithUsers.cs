using Skep.Acceptance.Coordination;

namespace Skep.Acceptance.Streams;

/// <summary>
/// A broker that serves clients by TLS, with users who have different ACLs on the topic "orders": writer, reader, and admin, who may do
/// everything.
/// </summary>
public sealed class BrokerWithUsers : IAsyncLifetime
{
    /// <summary>The password of each user starts with the name.</summary>
    public const string Password = "-has-a-long-password";

    private SkepCluster? _cluster;
    private Certificates? _certificates;

    /// <summary>Where clients reach the broker.</summary>
    public string Address { get; } = $"127.0.0.1:{Ports.Free()}";

    /// <summary>The authority of the broker's certificate.</summary>
    public string AuthorityFile => _certificates!.AuthorityFile;

    internal SkepCluster Cluster => _cluster!;

    public async ValueTask InitializeAsync()
    {
        Programs.Need();
        _cluster = new SkepCluster();
        _certificates = new Certificates(_cluster.Directory, "hive");
        (string certificate, string key) = _certificates.Sign("CN=localhost");
        await _cluster.FoundAsync(
            "--streams", Address, "--streams-peers", $"127.0.0.1:{Ports.Free()}", "--streams-tls-cert", certificate,
            "--streams-tls-key", key, "--streams-tls-ca", AuthorityFile);
        foreach (string user in (string[])["writer", "reader", "admin"])
        {
            await AddUserAsync(user);
        }
        await OkAsync("streams", "allow", "writer", "write", "orders");
        await OkAsync("streams", "allow", "reader", "read", "orders", "--group", "billing");
        await OkAsync("streams", "allow", "admin", "administer", "*");
        await OkAsync("streams", "access", "closed");
        await Wait.Until(
            "the topic is there", async () => (await StreamsAsync("admin", null, "create", "orders")).Exit == 0, _cluster.LogsAsync);
        _ = (await StreamsAsync("writer", "apples\n", "produce", "orders")).Ok;
    }

    /// <summary>Runs <c>swarmctl</c> as the one who runs the cluster, and returns its output.</summary>
    public Task<string> OkAsync(params string[] arguments) => Cluster.OkAsync(arguments);

    public async Task AddUserAsync(string name) =>
        _ = (await Cluster.CtlWithInputAsync($"{name}{Password}\n", "user", "add", name, "--password-file", "-")).Ok;

    /// <summary>A certificate with a user's name.</summary>
    public (string Certificate, string Key) CertificateOf(string user) => _certificates!.Sign($"CN={user}");

    /// <summary>Runs <c>swarmctl streams</c> as a user.</summary>
    internal async Task<Said> StreamsAsync(string user, string? input, params string[] arguments)
    {
        string file = Path.Combine(Cluster.Directory, user + ".password");
        await File.WriteAllTextAsync(file, user + Password + "\r\n");
        return await Cluster.CtlWithInputAsync(
            input,
            ["streams", .. arguments, "--server", Address, "--tls-ca", AuthorityFile, "--user", user, "--password-file", file]);
    }

    public async ValueTask DisposeAsync()
    {
        _certificates?.Dispose();
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}
