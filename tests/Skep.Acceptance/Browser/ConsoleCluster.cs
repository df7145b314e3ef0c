using System.Text.RegularExpressions;

namespace Skep.Acceptance.Browser;

/// <summary>One manager with its console, streams and coordination.</summary>
public sealed class ConsoleCluster : ClusterFixture
{
    internal static string[] ConsoleFlags() => ["--console", FreeAddress()];

    /// <summary>Opens the console with all permissions.</summary>
    internal async Task<ConsoleTab> OpenAsync()
    {
        string said = await (await GetAsync()).OkAsync("console", "--link");
        ConsoleTab tab = await ConsoleTab.OpenAsync(Regex.Match(said, @"http\S+#link=\S+").Value);
        await tab.Heading("Cluster").WaitForAsync();
        return tab;
    }

    internal override Task<SkepCluster> StartAsync()
    {
        ConsoleTab.Need();
        string[] services = ["--streams", FreeAddress(), "--streams-peers", FreeAddress(), "--coordination", FreeAddress()];
        return SkepCluster.StartManagersAsync(managers: 1, workers: 0, [.. ConsoleFlags(), .. services]);
    }

    private static string FreeAddress() => $"127.0.0.1:{Ports.Free()}";
}
