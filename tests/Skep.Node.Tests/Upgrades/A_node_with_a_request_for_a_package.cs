using Microsoft.Extensions.Time.Testing;
using Skep.Api;
using Skep.Node.Packages;
using Skep.Node.Upgrades;

namespace Skep.Node.Tests.Upgrades;

/// <summary>A node replaces its binaries when an operator asks for it, and never because of a label that is left from earlier.</summary>
public sealed class A_node_with_a_request_for_a_package : IDisposable
{
    private const int Installs = 2711, Failed = 2713, Keeps = 2714;

    private static readonly string First = new string('a', 64) + "@1000", Second = new string('b', 64) + "@2000";

    private readonly string _root = System.IO.Directory.CreateTempSubdirectory("skep-upgrade-").FullName;
    private readonly KeptLog _log = new();

    public A_node_with_a_request_for_a_package() => Install(Binaries, "0.2.0");

    private string Binaries => Path.Combine(_root, "bin");

    private UpgradeDirectory Directory => new(_root);

    public void Dispose() => System.IO.Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Keeps_what_apt_installed_after_an_upgrade_by_the_release()
    {
        // The release's only record of an upgrade.
        System.IO.Directory.CreateDirectory(Path.Combine(_root, "upgrade"));
        await File.WriteAllTextAsync(
            Path.Combine(_root, "upgrade", "installed"),
            $"{First}\n{new NodeBinaries(Binaries).Mark}",
            TestContext.Current.CancellationToken);
        Install(Binaries, "0.3.0");

        await using NodeUpgrade node = Start(First);

        Assert.Equal(Keeps, (await _log.NextAsync()).EventId);
        Assert.Equal("", node.Labels[PackageLabels.Installed]);
        Assert.DoesNotContain(PackageLabels.Failed, node.Labels.Keys);
    }

    [Fact]
    public async Task Goes_back_to_that_package_when_an_operator_asks_again()
    {
        Directory.Succeed(First, new NodeBinaries(Binaries).Mark);
        Install(Binaries, "0.3.0");
        await using NodeUpgrade node = Start(First);
        Assert.Equal(Keeps, (await _log.NextAsync()).EventId);

        node.Want(PackageLabels.Request(PackageLabels.DigestOf(First), 3000));

        await TriesToInstallAsync();
    }

    [Fact]
    public async Task Carries_out_a_request_that_was_made_while_it_was_down()
    {
        Directory.NoteServed(new NodeBinaries(Binaries).Mark);

        await using NodeUpgrade node = Start(First);

        await TriesToInstallAsync();
    }

    [Fact]
    public async Task Refuses_that_request_if_other_binaries_were_installed_meanwhile()
    {
        Directory.NoteServed(new NodeBinaries(Binaries).Mark);
        Install(Binaries, "0.3.0");

        await using (Start(First))
        {
            Assert.Equal(Failed, (await _log.NextAsync()).EventId);
        }

        Assert.Equal(new NodeBinaries(Binaries).Mark, Directory.Served);
        await using NodeUpgrade restarted = Start(First);
        Assert.Contains("run swarmctl cluster upgrade again", restarted.Labels[PackageLabels.Failed], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refuses_an_earlier_request_that_a_restored_backup_brings_back()
    {
        Directory.Succeed(Second, new NodeBinaries(Binaries).Mark);

        await using NodeUpgrade node = Start(First);

        Assert.Equal(Failed, (await _log.NextAsync()).EventId);
    }

    [Theory]
    [InlineData("0.2.0", "0.2.0")]
    [InlineData("from apt", "from apt, half replaced")]
    public async Task Rolls_an_interrupted_upgrade_back_only_over_its_own_binaries(string found, string left)
    {
        Directory.Prepare();
        Install(Directory.Before, "0.2.0");
        Install(Directory.Next, "0.3.0");
        Directory.Try(First);
        Install(Binaries, found);
        await File.WriteAllTextAsync(Path.Combine(Binaries, "swarmctl"), found + ", half replaced", TestContext.Current.CancellationToken);

        await using (Start(First))
        {
            Assert.Equal(Failed, (await _log.NextAsync()).EventId);
        }

        Assert.Equal(left, await File.ReadAllTextAsync(Path.Combine(Binaries, "swarmctl"), TestContext.Current.CancellationToken));
        Assert.Equal((null, First), (Directory.Trial, Directory.Failed?.Request));
    }

    [Fact]
    public void Does_not_repeat_a_request_that_failed() =>
        Assert.Equal(UpgradeStep.None, new UpgradeHistory(First, IsStillInstalled: true, Second).StepFor(Second, false));

    [Fact]
    public void Confirms_a_new_request_for_the_package_that_it_runs() => Assert.Equal(
        UpgradeStep.Confirm, new UpgradeHistory("abc@1", IsStillInstalled: true, Failed: null).StepFor("abc@2", false));

    private static void Install(string directory, string build)
    {
        System.IO.Directory.CreateDirectory(directory);
        foreach (string name in OwnBinaries.Names)
        {
            File.WriteAllText(Path.Combine(directory, name), build);
        }
    }

    // The attempt fails, since there is no manager to fetch the package from.
    private async Task TriesToInstallAsync()
    {
        Assert.Equal(Installs, (await _log.NextAsync()).EventId);
        Assert.Equal(Failed, (await _log.NextAsync()).EventId);
    }

    private NodeUpgrade Start(string label)
    {
        var node = new NodeUpgrade(
            new NodeOptions { StateDirectory = _root },
            new NodeBinaries(Binaries),
            new PackageStore(Path.Combine(_root, "packages"), Binaries),
            static () => throw new InvalidOperationException("there is no manager"),
            new FakeTimeProvider(),
            _log.For<NodeUpgrade>());
        node.Start(Task.CompletedTask);
        node.Want(label);
        return node;
    }
}
