using Docker.Swarmkit.V1;
using Skep.Node.Services;
using Skep.Node.Services.WebConsole;
using Skep.Store;
using Skep.Store.Members;

namespace Skep.Node.Tests.Services;

public sealed class The_console_of_a_manager
{
    [Theory]
    [InlineData("--console 8080", "http://127.0.0.1:8080")]
    [InlineData("--console [::1]:8080", "http://[::1]:8080")]
    [InlineData("--console 0.0.0.0:443", "https://manager.test")]
    [InlineData("--console 192.0.2.1:8080 --console-insecure", "http://192.0.2.1:8080")]
    [InlineData("--console 8080 --console-url HTTPS://Skep.Test/", "https://skep.test")]
    public void Has_the_URL(string flags, string url) => Assert.Equal(url, ConsoleFlags.UrlOf(
        new() { StateDirectory = "", AdvertisedRemoteApi = "manager.test:4242", ServiceFlags = NodeServices.Parse(flags.Split(' ')) }));

    [Theory]
    [InlineData("--console http://127.0.0.1:8080", "expected a port or host:port")]
    [InlineData("--console-insecure", "--console-insecure needs --console")]
    [InlineData("--console 80 --console-url https://skep.test/console", "without a path")]
    [InlineData("--console 80 --console-tls-cert cert.pem", "needs --console-tls-key")]
    [InlineData("--console 80 --console-openid-issuer https://login.test", "needs --console-openid-client")]
    [InlineData("--console 80 --console-openid-issuer http://login.test --console-openid-client skep", "expected an https URL")]
    public void Refuses(string flags, string words) =>
        Assert.Contains(words, Assert.Throws<NodeStartException>(() => NodeServices.Check(NodeServices.Parse(flags.Split(' ')))).Message);

    [Theory]
    [InlineData(NodeRole.Manager, "192.0.2.2:4242", "https://192.0.2.2:8443", true)]
    [InlineData(NodeRole.Manager, "192.0.2.1:4243", "http://127.0.0.1:8081", true)]
    [InlineData(NodeRole.Manager, "192.0.2.2:4242", "http://127.0.0.1:8081", false)]
    [InlineData(NodeRole.Manager, "192.0.2.2:4242", "https://a.test; script-src *", false)]
    [InlineData(NodeRole.Worker, "192.0.2.2:4242", "https://192.0.2.2:8443", false)]
    public async Task Sends_pages_only_to_managers_that_they_can_reach(NodeRole role, string address, string url, bool isOffered)
    {
        using var store = new ClusterStore(TimeProvider.System);
        var description = new NodeDescription { Engine = new() { Labels = { [OtherConsoles.Label] = url } } };
        await store.UpdateAsync(tx => tx.Create(new Docker.Swarmkit.V1.Node { Id = "other", Role = role, Description = description }));
        ClusterMember[] members =
            [new(1, "192.0.2.1:4242", MemberKind.Voter), new(MemberIds.OfBootstrapper("other"), address, MemberKind.Voter)];

        var others = new OtherConsoles(store, () => new MembersView(SelfId: 1, true, 1, 1, members, 0, 0, 0), TimeProvider.System);

        Assert.Equal(isOffered ? [url] : [], others.Urls());
    }
}
