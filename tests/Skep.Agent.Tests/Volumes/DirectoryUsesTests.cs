using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Volumes;
using Skep.V1;
using Kind = Skep.V1.BindSource.Types.Kind;

namespace Skep.Agent.Tests.Volumes;

public sealed class DirectoryUsesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-agent-uses-").FullName;
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_last_use_survives_a_restart()
    {
        await Open().AddAsync(["/srv/a"]);
        _time.Advance(TimeSpan.FromHours(1));
        await Open().AddAsync(["/srv/a"]);

        Assert.Equal(_time.GetUtcNow(), Open().LastUseOf("/srv/a")?.ToDateTimeOffset());
        Assert.Null(Open().LastUseOf("/srv/b"));
    }

    [Fact]
    public async Task The_oldest_path_is_forgotten_beyond_the_limit()
    {
        DirectoryUses uses = Open();
        await uses.AddAsync(["/srv/oldest"]);
        _time.Advance(TimeSpan.FromSeconds(1));
        List<string> newer = [.. Enumerable.Range(0, DirectoryUses.MaxPaths).Select(static i => $"/srv/{i}")];

        await uses.AddAsync(newer);

        DirectoryUses restarted = Open();
        Assert.Null(restarted.LastUseOf("/srv/oldest"));
        Assert.All(newer, path => Assert.NotNull(restarted.LastUseOf(path)));
    }

    [Fact]
    public async Task A_use_that_could_not_be_written_is_written_with_the_next()
    {
        DirectoryUses uses = Open();
        Directory.Delete(_directory);
        await uses.AddAsync(["/srv/a"]);

        Directory.CreateDirectory(_directory);
        await uses.AddAsync(["/srv/b"]);

        Assert.NotNull(Open().LastUseOf("/srv/a"));
    }

    [Fact]
    public async Task Or_as_soon_as_the_disk_has_space_again()
    {
        DirectoryUses uses = Open();
        Directory.Delete(_directory);
        await uses.AddAsync(["/srv/a"]);

        Directory.CreateDirectory(_directory);
        await uses.SaveAsync();

        Assert.NotNull(Open().LastUseOf("/srv/a"));
    }

    [Fact]
    public async Task A_missed_use_does_not_replace_a_recorded_one()
    {
        await Open().AddAsync(["/srv/a"]);

        await Open().AddMissedAsync([new() { Path = "/srv/a", UsedAt = _time.GetUtcNow().AddHours(1).ToTimestamp() }]);

        Assert.Equal(_time.GetUtcNow(), Open().LastUseOf("/srv/a")?.ToDateTimeOffset());
    }

    [Theory]
    [InlineData("/srv", "/srv/a/b")]
    [InlineData("/srv/a/b/c", "/srv/a/b")]
    [InlineData("/srv/a/c", "/srv/a")]
    [InlineData("/srv/a", "")] // its own use tells
    [InlineData("/srv/ab", "")]
    public async Task A_new_path_is_judged_by_the_used_ones_inside_and_around_it(string path, string nested)
    {
        await Open().AddMountsAsync([new() { Path = "/srv/a", MountPoint = "/srv" }]);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Open().AddMountsAsync([new() { Path = "/srv/a/b", MountPoint = "/srv" }]);

        Assert.Equal(nested, string.Join(',', Open().FindNested(path)));
    }

    [Theory]
    [InlineData("/srv/a", "/srv//a")]
    [InlineData("/srv/./a", "/srv/a")]
    public async Task The_spelling_of_a_path_does_not_matter(string used, string now)
    {
        await Open().AddMountsAsync([new() { Path = used, MountPoint = "/srv" }]);

        Assert.Equal("/srv", Open().Describe(new() { Path = now, Kind = Kind.Directory, MountPoint = "/" }).FormerMountPoint);
    }

    [Fact]
    public async Task A_start_that_no_manager_has_checked_does_not_replace_a_missing_mount()
    {
        DirectoryUses uses = Open();
        await uses.AddMountsAsync([new() { Path = "/srv/a", MountPoint = "/srv" }]);
        var found = new BindSource { Path = "/srv/a", Kind = Kind.Missing, MountPoint = "/" };

        await uses.AddMountsAsync([uses.Describe(found)]);

        Assert.Equal("/srv", uses.Describe(found).FormerMountPoint);
    }

    [Fact]
    public async Task A_corrupt_file_is_replaced()
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, "directories"), "no protobuf", TestContext.Current.CancellationToken);

        await Open().AddAsync(["/srv/a"]);

        Assert.NotNull(Open().LastUseOf("/srv/a"));
    }

    private DirectoryUses Open() => new(_directory, _time, NullLogger.Instance);
}
