using System.Diagnostics;

namespace Swarmctl.Tests.Commands;

/// <summary>The program itself, as shells start it.</summary>
public sealed class ProgramTests
{
    [Theory]
    [InlineData(">/dev/full 2>/dev/null")]
    [InlineData(">/dev/full 2>&1")]
    [InlineData(">&- 2>&-")]
    public async Task Fails_where_nothing_can_be_written(string to)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "swarmctl");
        using var process = Process.Start("/bin/sh", ["-c", $"exec '{program}' version {to}"]);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(255, process.ExitCode);
    }
}
