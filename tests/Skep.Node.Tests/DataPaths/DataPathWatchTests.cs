using Skep.Node.DataPaths;

namespace Skep.Node.Tests.DataPaths;

public sealed class DataPathWatchTests : IDisposable
{
    private readonly KeptLog _log = new();
    private readonly List<DataPathState> _states = [];
    private readonly DataPathWatch _watch;
    private DataPathFacts? _facts = DataPathChoiceTests.Machine with { Flag = "eth0" };
    private string? _missing;

    public DataPathWatchTests() => _watch = new(
        (_, _) => Task.FromResult(_facts ?? throw new IOException("too many open files")),
        _ => Task.FromResult(_missing),
        _states.Add,
        _log);

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Each_change_of_the_machine_takes_effect_once()
    {
        _missing = "nft is not installed";
        await RefreshTwiceAsync();
        _missing = null;
        await RefreshTwiceAsync();
        _facts = _facts! with { Links = [.. _facts.Links.Select(static link => link with { Mtu = 1400 })] };
        await RefreshTwiceAsync();

        Assert.Equal([("nft is not installed", null), ("", 1450), ("", 1350)], _states.Select(static s => (s.Why, s.Path?.Mtu)));
    }

    [Fact]
    public async Task A_failed_probe_does_not_take_the_data_path_away()
    {
        await RefreshTwiceAsync();

        _missing = "nft is not installed";
        await RefreshTwiceAsync();
        _facts = _facts! with { Links = [] };
        await RefreshTwiceAsync();
        _facts = null;
        await RefreshTwiceAsync();

        Assert.Equal("192.0.2.5:4789", Assert.Single(_states).Endpoint);
    }

    [Fact]
    public async Task Neither_does_the_first_probe_after_a_restart()
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("skep-data-path-");
        DataPathState before = DataPathChoice.Choose(_facts!);
        DataPathOwnership.Record(directory.FullName, before);
        _watch.Resume(DataPathOwnership.Recorded(directory.FullName)!);
        directory.Delete(recursive: true);

        _facts = null;
        await RefreshTwiceAsync();

        Assert.Equal(before, Assert.Single(_states));
    }

    [Fact]
    public async Task A_manager_whose_name_does_not_resolve_is_logged_once()
    {
        const int ManagerIgnored = 7412;

        // The name is too long, so no query is sent.
        string name = new('m', 300);
        _facts = await DataPathProbe.ReadAsync(
            new() { StateDirectory = "/state" }, isManager: false, [$"{name}:4242"], null, TestContext.Current.CancellationToken);
        await RefreshTwiceAsync();

        Assert.Contains($"cannot resolve {name}: ", Assert.Single(_log.Of(ManagerIgnored)), StringComparison.Ordinal);
    }

    private async Task RefreshTwiceAsync()
    {
        await _watch.RefreshAsync(TestContext.Current.CancellationToken);
        await _watch.RefreshAsync(TestContext.Current.CancellationToken);
    }
}
