using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Streams;

public sealed class Revoking_ACLs
{
    [Theory]
    [InlineData("--transactional-id")]
    [InlineData("--group")]
    public async Task Does_not_take_one_name_for_all_ACLs_of_the_user(string flag)
    {
        await using var manager = new FakeManager();

        CommandResult result = await manager.RunAsync("streams", "revoke", "billing", flag, "old");

        Assert.Contains("To revoke all ACLs of billing, omit the flag", result.Errors, StringComparison.Ordinal);
    }
}
