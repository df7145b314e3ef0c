using System.CommandLine;
using Skep.Identity;
using Skep.Identity.Files;
using Skep.Identity.Keys;
using Skep.Identity.Tokens;
using Skep.Manager.Certificates;
using Skep.Node;
using Swarmd.Install;

namespace Swarmd.Tests;

public sealed class An_installation_on_a_member_of_a_cluster : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("skep-install-").FullName;
    private readonly NodeIdentity _own;
    private readonly string _otherToken;

    public An_installation_on_a_member_of_a_cluster()
    {
        _own = Found("own");
        _otherToken = JoinToken.Generate(Found("other").Root).ToString();
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Is_refused_with_the_token_of_another_cluster()
    {
        string error = Assert.IsType<NodeStartException>(Refusal("own", _otherToken)).Message;

        Assert.Contains($"this machine is in cluster {_own.ClusterId}", error, StringComparison.Ordinal);
        Assert.Contains("swarmd uninstall --delete-data", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Takes_a_token_of_its_own_cluster() => Assert.Null(Refusal("own", JoinToken.Generate(_own.Root).ToString()));

    [Fact]
    public void Takes_the_token_of_its_settings_which_may_be_of_an_earlier_root() =>
        Assert.Null(Refusal("own", _otherToken, settings: $"join-token = \"{_otherToken}\"\n"));

    [Fact]
    public void Takes_any_token_with_an_empty_state_directory() => Assert.Null(Refusal("empty", _otherToken));

    private Exception? Refusal(string stateDirectory, string token, string settings = "")
    {
        ParseResult given = DaemonCommand.Make().Parse(
            ["install", "--state-dir", Path.Combine(_root, stateDirectory), "--join-addr", "127.0.0.1:4242", "--join-token", token]);
        NodeOptions options = DaemonCommand.Options(given);
        return Record.Exception(() => InstallCommand.RefuseOtherCluster(settings, given, options));
    }

    private NodeIdentity Found(string name)
    {
        var state = new StateDirectory(Path.Combine(_root, name));
        return ClusterBootstrap.Found(state, new NodeKeyFile(state, TimeProvider.System, null), TimeProvider.System);
    }
}
