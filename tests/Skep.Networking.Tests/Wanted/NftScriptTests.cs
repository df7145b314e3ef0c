using System.Text.RegularExpressions;
using Skep.Networking.Kernel;
using Skep.Networking.Wanted;

namespace Skep.Networking.Tests.Wanted;

/// <summary>The real nft and kernel judge the scripts, in a network namespace that ends with the test.</summary>
[Needs(Need.Root, "nftables")]
public sealed class NftScriptTests
{
    [Fact]
    public async Task Incremental_scripts_lead_to_the_same_table_as_the_whole_script()
    {
        var history = new RandomHistory(seed: 1);
        history.Step();
        List<string> scripts = [NftScript.Whole(history.State.Objects)];
        scripts.AddRange(Enumerable.Range(0, 60).Select(_ => NftScript.Incremental(history.Step())));

        string[] incremental = await ListAfterAsync(scripts);

        Assert.Contains(incremental, word => word.StartsWith("backends4_", StringComparison.Ordinal));
        Assert.Equal(await ListAfterAsync([.. scripts, NftScript.Whole(history.State.Objects)]), incremental);
        Assert.Empty(await ListAfterAsync([scripts[0], NftScript.Delete, NftScript.Delete]));
    }

    // The words of the listing, sorted, because chains and elements are listed in no fixed order.
    private static async Task<string[]> ListAfterAsync(IEnumerable<string> scripts)
    {
        string nft = Command.Find("nft")!;
        string commands = string.Concat(scripts.Select(script => $"{nft} -f - <<'END'\n{script}END\n"));
        string listing = await Command.RunAsync("unshare", ["--net", "sh", "-e"], $"{commands}{nft} list ruleset\n");
        return [.. Regex.Matches(listing, @"[^\s,]+").Select(m => m.Value).Order(StringComparer.Ordinal)];
    }
}
