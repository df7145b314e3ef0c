using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Skep.Agent.Volumes;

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
    public async Task A_missed_use_does_not_replace_a_recorded_one()
    {
        await Open().AddAsync(["/srv/a"]);

        await Open().AddMissedAsync([new() { Path = "/srv/a", UsedAt = _time.GetUtcNow().AddHours(1).ToTimestamp() }]);

        Assert.Equal(_time.GetUtcNow(), Open().LastUseOf("/srv/a")?.ToDateTimeOffset());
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
