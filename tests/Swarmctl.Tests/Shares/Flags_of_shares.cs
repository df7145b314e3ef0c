using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Shares;

/// <summary><c>swarmctl share set</c> rejects a mistyped amount before it calls a manager.</summary>
public sealed class Flags_of_shares
{
    [Theory]
    [InlineData("--limit-memory", "32", "that is less than 1 MiB; expected a size such as 512m or 32g")]
    [InlineData("--guarantee-memory", "8k", "that is less than 1 MiB; expected a size such as 512m or 32g")]
    [InlineData("--limit-memory", "lots", "expected a size such as 512m or 2g")]
    [InlineData("--limit-cpu", "0,5", "expected a number of cores such as 0.5 or 2")]
    [InlineData("--weight", "heavy", "expected a number such as 0.5 or 2")]
    public async Task A_wrong_amount_is_refused_with_what_was_expected(string flag, string amount, string expected)
    {
        await using var manager = new FakeManager();
        (await manager.RunAsync("share", "set", "batch", flag, amount)).Fails($"invalid argument \"{amount}\" for {flag}: {expected}");
    }

    [Fact]
    public async Task An_empty_limit_is_not_taken_for_zero()
    {
        await using var manager = new FakeManager();
        (await manager.RunAsync("role", "set", "batch", "--limit-cpu", "")).Fails("--limit-cpu is empty: expected an amount, or none");
    }
}
