using Skep.V1;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Top;

public sealed class The_top_command : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private readonly UsageRow _web = new()
    {
        Name = "web",
        Tasks = 3,
        Used = new() { CpuCores = 1.254, MemoryBytes = 300 << 20, DiskReadRate = 0, DiskWriteRate = 2048 },
        Reserved = new() { CpuCores = 1.5 },
        Limit = new() { MemoryBytes = 1 << 30 },
    };

    public async ValueTask InitializeAsync() => (await _manager.StartAsync()).Usage.Answer = new() { Rows = { _web }, Total = 1 };

    public ValueTask DisposeAsync() => _manager.DisposeAsync();

    [Fact]
    public async Task Prints_one_table_into_a_pipe_and_tells_zero_from_not_measured() => Assert.Equal(
        """
        Service  Tasks  CPU   Reserved  Limit  Memory   Reserved  Limit    Read/s  Write/s  Net In/s  Net Out/s
        -------  -----  ---   --------  -----  ------   --------  -----    ------  -------  --------  ---------
        web      3      1.25  1.50      -      300 MiB  -         1.0 GiB  0 B     2.0 KiB  -         -

        """,
        (await _manager.RunAsync("top")).Succeeds().Output);

    [Fact]
    public async Task Passes_its_flags_on_and_prints_json()
    {
        CommandResult result = await _manager.RunAsync("top", "nodes", "--sort", "disk", "--count", "7", "--format", "json");

        Assert.Equal(UsageTopRequest.Parser.ParseJson("""{"by": "NODE", "sort": "DISK", "limit": 7}"""), _manager.Usage.Asked);
        Assert.Equal(_manager.Usage.Answer, UsageTopResponse.Parser.ParseJson(result.Succeeds().Output));
    }

    [Fact]
    public async Task Keeps_escape_sequences_in_names_from_the_terminal()
    {
        _web.Name = "a\e[2J\nb";
        Assert.Contains("\na [2J b  ", (await _manager.RunAsync("top", "nodes")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Warns_of_rows_that_it_leaves_out()
    {
        _manager.Usage.Answer!.Total = 900;
        Assert.Contains("the first 1 of 900 rows", (await _manager.RunAsync("top")).Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("top web", "expected: swarmctl top [services|tasks|nodes]; for the tasks of one service, use --service NAME")]
    [InlineData("top nodes --service web", "--service and --node select tasks; use them with `swarmctl top tasks`")]
    [InlineData("top --count 501", "invalid argument \"501\" for --count: expected 1 to 500")]
    [InlineData("top", "this manager or its leader does not collect usage metrics: it needs Skep 0.2 or later")]
    public async Task Says_what_is_wrong(string line, string error)
    {
        _manager.Usage.Answer = null;
        (await _manager.RunAsync(line.Split(' '))).Fails(error);
    }
}
